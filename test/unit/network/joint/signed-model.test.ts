import { expect, it } from 'vitest';
import { specOf, WrittenSpec } from '../../../../src/api/index.ts';
import { agreedSpecOf, signedModelOf } from '../../../../src/network/joint/index.ts';

it.each([
  { merge: 'limited', mergeLimit: 5 },
  { optimizer: { name: 'sgd', momentum: '0.5' } },
  { optimizer: { name: 'adam', weightDecay: '0.1' } },
  { earlyStopping: { patience: 700, minDelta: '0.01' } },
])('a signed spec whose settings need each other, as in %j, gives a valid Model with local fields', (learning) => {
  const given = { data: { source: { builtin: 'digits' }, classes: 10 }, learning };
  const model = signedModelOf(agreedSpecOf(given), { network: 'ours' });
  expect(WrittenSpec.parse(model.spec).network).toBe('ours');
  expect(specOf(model).learning).toMatchObject(learning);
});
