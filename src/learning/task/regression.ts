import type * as Core from '@tensorflow/tfjs-core';
import type { Task } from './task.ts';
import type { TaskOptions } from './task-options.ts';

/** The mean squared error of a model that always predicts the mean of standardised targets. */
const BASELINE_LOSS = 1;

/**
 * Predicts a quantity. The model learns standardised targets, so that the same learning rate and the same limits for received models
 * work for any unit. The loss is the mean squared error of those; predictions are in the unit of the labels.
 */
export function regression({ targetScaling = { offset: 0, factor: 1 } }: TaskOptions): Task {
  const { offset, factor } = targetScaling;
  const targetOf = (label: number): number => (label - offset) * factor;
  const quantityOf = (outputs: Float32Array): number => (outputs[0] as number) / factor + offset;
  return {
    output: {
      units: 1,
      activation: 'linear',
      scaling: targetScaling,
      description: 'one number',
      purpose: 'predict one number',
    },
    lossName: 'meanSquaredError',
    baselineLoss: BASELINE_LOSS,
    lossMargin: 0.25 * BASELINE_LOSS,
    targets: (labels) => Float32Array.from(labels, targetOf),
    batchLoss: meanSquaredError,
    loss: (outputs, label) => ((outputs[0] as number) - targetOf(label)) ** 2,
    accuracy: () => Number.NaN,
    predict: (outputs) => [quantityOf(outputs)],
  };
}

function meanSquaredError(core: typeof Core, outputs: Core.Tensor, targets: Core.Tensor): Core.Scalar {
  return core.mean(core.square(core.sub(outputs, targets))) as Core.Scalar;
}
