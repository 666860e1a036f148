import { expect, test } from 'vitest';
import { aloneMetrics } from '../../../../src/operator/model/measurements.ts';

test('what validators reach alone is the median of those that report it', () => {
  const report = { uid: 'uid', age: 1, loss: null, accuracy: null, divergence: null };
  const reports = [0.9, 0.2, 0.7].map((accuracy) => ({ ...report, alone: { accuracy } }));
  expect(aloneMetrics([...reports, report])).toEqual({ accuracy: 0.7 });
  expect(aloneMetrics([report])).toEqual({});
});
