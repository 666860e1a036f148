import { expect, it } from 'vitest';
import { ModelSpec } from '../../../src/api/index.ts';
import { StageError } from '../../../src/ml/pipeline/index.ts';
import { isLeftToOthers } from '../../../src/validator/pipeline/old-drivers.ts';

const call = { kind: 'start', input: Int32Array.of(1), maxTokens: 2 } as const;
const request = { model: 'uid', layers: { from: 0, to: 1 }, session: 1, call };

it.each([
  { driver: 'old', quantize: 'int8', other: 'old-1', isLeft: true },
  { driver: 'old', quantize: 'int8', other: 'new-1', isLeft: true },
  { driver: 'old', quantize: 'int8', other: 'new-3', isLeft: false },
  { driver: 'old', quantize: 'int8', other: 'old-stopped', isLeft: false },
  { driver: 'old', quantize: undefined, other: 'old-1', isLeft: false },
  { driver: 'new', quantize: 'int8', other: 'old-1', isLeft: false },
])('new-2 leaves the driver $driver with $quantize to $other: $isLeft', async ({ driver, quantize, other, isLeft }) => {
  const found = await isLeftToOthers(driver, request, {
    self: 'new-2',
    specOf: () => ModelSpec.parse({ task: 'generation', architecture: { pretrained: { hub: 'a/b', quantize } } }),
    isOld: (peer) => peer.startsWith('old'),
    holdersOf: () => ['new-2', other],
    async send(peer) {
      if (peer.endsWith('stopped')) throw new StageError('failed', 'A holder is unreachable.');
    },
  });
  expect(found).toBe(isLeft);
});
