import { elementsOf } from '../../../lib/codec/index.ts';
import { ModelError } from '../../data/index.ts';
import type { GraphLayer } from './graph-layer.ts';

/** Values that the layers of a job's model may compute for one batch: 128 MiB as float32. */
const MAX_BATCH_VALUES = 32 * 1024 * 1024;

/** @throws ModelError */
export function checkJobWeights(weights: number, maxWeights: number): void {
  if (weights <= maxWeights) return;
  throw new ModelError(`The model has ${weights} weights, but the network accepts at most ${maxWeights} in a job.`);
}

export interface ModelSize {
  readonly weights: number;
  /** What the layers compute for one batch. */
  readonly batchValues: number;
}

export function sizeOf(layers: readonly GraphLayer[], batchSize: number): ModelSize {
  const sum = (parts: readonly Pick<GraphLayer, 'shape'>[]) =>
    parts.reduce((all, one) => all + elementsOf(one.shape), 0);
  return { weights: sum(layers.flatMap(({ weights }) => weights)), batchValues: batchSize * sum(layers) };
}

/** Checks the model of a job before anything is allocated. @throws ModelError */
export function checkJobSize({ weights, batchValues }: ModelSize, maxWeights: number): void {
  checkJobWeights(weights, maxWeights);
  if (batchValues <= MAX_BATCH_VALUES) return;
  throw new ModelError(
    `The layers compute ${batchValues} values for a batch, but the limit of a job is ${MAX_BATCH_VALUES}. Lower learning.batchSize.`,
  );
}
