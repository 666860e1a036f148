import { expect, it } from 'vitest';
import { isTraining, ModelSpec } from '../../../../../src/api/index.ts';
import { isComparable, trainingRunOf } from '../../../../../src/validator/learn/run/training-run.ts';

it('keeps the best version when audits are switched on or off', () => {
  const runOf = (learning: object) => {
    const spec = ModelSpec.parse({ data: { source: { builtin: 'digits' } }, learning });
    if (!isTraining(spec)) throw new Error('The spec has no data.');
    return trainingRunOf(spec, { shape: [64], classes: 10 } as never, 'digest');
  };
  expect(isComparable(runOf({}), runOf({ audit: {} }))).toBe(true);
  expect(isComparable(runOf({}), runOf({ classWeights: { balanced: true } }))).toBe(false);
});
