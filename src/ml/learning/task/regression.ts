import type * as Core from '@tensorflow/tfjs-core';
import { isTabular } from '../../../api/index.ts';
import { type Labels, MAX_TARGET } from '../../data/index.ts';
import type { Meter, Task } from './task.ts';
import type { TargetScaling, TaskOptions } from './task-options.ts';

/** The mean squared error of a model that always predicts the mean of standardised targets. */
const BASELINE_LOSS = 1;

/**
 * Predicts a quantity. The model learns standardised targets, so that the same learning rate and the same limits for received models
 * work for any unit. The loss is the mean squared error of those; predictions are in the unit of the labels.
 */
export function regression({ architecture, targetScaling = { offset: 0, factor: 1 } }: TaskOptions): Task {
  const { offset, factor, nonNegative } = targetScaling;
  const lowest = nonNegative ? 0 : Number.NEGATIVE_INFINITY;
  const limit = isTabular({ architecture }) ? MAX_TARGET : Number.POSITIVE_INFINITY;
  const targetOf = (label: number): number => Math.max(-limit, Math.min(limit, (label - offset) * factor));
  const quantityOf = (outputs: Float32Array): number => Math.max(lowest, (outputs[0] as number) / factor + offset);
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
    lossFactor: 1.5,
    lossMargin: 0.25 * BASELINE_LOSS,
    weight: () => 1,
    targets: (labels) => Float32Array.from(labels, targetOf),
    batchLoss: meanSquaredError,
    loss: (outputs, label) => ((outputs[0] as number) - targetOf(label)) ** 2,
    accuracy: () => Number.NaN,
    predict: (outputs) => [quantityOf(outputs)],
    createMeter: () => errorMeter(quantityOf),
  };
}

/** The scaling that gives these labels mean 0 and standard deviation 1. Labels that are all equal are only shifted. */
export function targetScalingOf(labels: Labels): TargetScaling {
  let [sum, squares] = [0, 0];
  for (const label of labels) sum += label;
  const offset = sum / labels.length;
  for (const label of labels) squares += (label - offset) * (label - offset);
  const isConstant = labels.every((label) => label === labels[0]);
  return { offset, factor: isConstant ? 1 : Math.sqrt(labels.length / squares) };
}

/**
 * RMSE and MAE in the unit of the labels, and R². The sums of row-metrics.ts give an R² with other last digits, and validators of all
 * releases must measure the same.
 */
function errorMeter(quantityOf: (outputs: Float32Array) => number): Meter {
  let [rows, absolute, squared, mean, spread] = [0, 0, 0, 0, 0];
  return {
    add(outputs, label) {
      const error = quantityOf(outputs) - label;
      absolute += Math.abs(error);
      squared += error ** 2;
      // Welford's algorithm for the sum of squared deviations from the mean.
      const deviation = label - mean;
      mean += deviation / ++rows;
      spread += deviation * (label - mean);
    },
    result: () => ({ rmse: Math.sqrt(squared / rows), mae: absolute / rows, r2: 1 - squared / spread }),
  };
}

function meanSquaredError(core: typeof Core, outputs: Core.Tensor, targets: Core.Tensor): Core.Scalar {
  return core.mean(core.square(core.sub(outputs, targets))) as Core.Scalar;
}
