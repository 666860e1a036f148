import { expect, it } from 'vitest';
import { decodeReport, encodeReport } from '../../../../../src/network/overlay/index.ts';
import { movedDivergence, reportedLoss } from '../../../../../src/validator/learn/measuring/measurements.ts';

it('sends a report even if loss and divergence are huge', () => {
  const model = { uid: 'u', age: 1, accuracy: 0, loss: reportedLoss(1e30)!, divergence: movedDivergence(1, 1e30)! };
  const report = {
    ...({ v: 1, node: 'flock-0', at: 1, charterSeq: 1, peers: 0, backend: 'wasm' } as const),
    ...{ disk: { usedBytes: 0, freeBytes: 0 }, models: [model], reputation: [], held: [], problems: [] },
  };
  expect(decodeReport(encodeReport(report)).models[0]?.loss).toBe(1e12);
});

it.each([Number.NaN, Number.POSITIVE_INFINITY])('leaves %s out of loss and divergence', (value) => {
  expect(reportedLoss(value)).toBeUndefined();
  expect(movedDivergence(undefined, value)).toBeUndefined();
  expect(movedDivergence(0.5, value)).toBe(0.5);
});

it('starts the divergence at the first distance, and moves it by a tenth', () => {
  expect(movedDivergence(movedDivergence(undefined, 1), 2)).toBeCloseTo(1.1);
});
