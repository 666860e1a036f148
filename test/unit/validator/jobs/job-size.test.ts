import { expect, it } from 'vitest';
import { graphOf } from '../../../../src/ml/learning/model/graph.ts';
import { checkJobSize, sizeOf } from '../../../../src/ml/learning/model/job-size.ts';

it('the model of a job is limited by its exact weights, and by the values of a batch', () => {
  const { layers } = graphOf({ architecture: { preset: 'logistic' }, columns: 64, classes: 10 });
  expect(() => checkJobSize(sizeOf(layers, 32), 650)).not.toThrow();
  expect(() => checkJobSize(sizeOf(layers, 32), 649)).toThrow('has 650 weights');
  expect(() => checkJobSize(sizeOf(layers, 2 ** 22), 650)).toThrow('Lower learning.batchSize');
});
