import { expect, it } from 'vitest';
import { cidOf } from '../../../../src/network/chunks/index.ts';
import { contentOf } from '../../../../src/validator/versions/propose-version.ts';

const weights = { age: 900, tensors: [] };
const learner = {
  best: async (below: number) => (0.0039 < below ? { ...weights, validationLoss: 0.0039 } : undefined),
  snapshot: async () => weights,
};
const incumbent = { cid: cidOf(new Uint8Array()), age: 500, updates: 500, validationLoss: 0.004 };
const run = { description: {}, sha256: { spec: '', data: '', validation: '' } };

it.each([
  [undefined, { validationLoss: 0.0039 }],
  ['0.0005', { best: incumbent }],
])('lets a minDelta of %s decide whether a slightly lower loss is better', async (minDelta, provenance) => {
  expect(await contentOf(1000, learner, { run, incumbent, needsFormat1: false, minDelta })).toMatchObject({
    provenance,
  });
});
