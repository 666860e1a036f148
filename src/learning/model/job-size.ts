import { ModelError } from '../../data/index.ts';
import { type GraphLayer, product } from './graph-layer.ts';

/** Values that the layers of a job's model may compute for one batch: 128 MiB as float32. */
const MAX_BATCH_VALUES = 32 * 1024 * 1024;

/** @throws ModelError */
export function checkJobWeights(weights: number, maxWeights: number): void {
  if (weights <= maxWeights) return;
  throw new ModelError(`The model has ${weights} weights, but the network accepts at most ${maxWeights} in a job.`);
}

/** Checks the model of a job before anything is allocated. @throws ModelError */
export function checkJobLayers(layers: readonly GraphLayer[], batchSize: number, maxWeights: number): void {
  const sum = (shapes: readonly GraphLayer['shape'][]): number => shapes.reduce((all, one) => all + product(one), 0);
  checkJobWeights(sum(layers.flatMap(({ weights }) => weights.map(({ shape }) => shape))), maxWeights);
  const values = batchSize * sum(layers.map(({ shape }) => shape));
  if (values <= MAX_BATCH_VALUES) return;
  throw new ModelError(
    `The layers compute ${values} values for a batch, but the limit of a job is ${MAX_BATCH_VALUES}. Lower learning.batchSize.`,
  );
}
