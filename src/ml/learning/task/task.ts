import type * as Core from '@tensorflow/tfjs-core';
import type { Metrics } from '../../../api/index.ts';
import type { Labels } from '../../data/index.ts';
import type { TaskOutput } from './task-output.ts';

/** What a model learns: its output, targets, loss and metrics. To add a task, implement this and list it in tasks.ts. */
export interface Task {
  readonly output: TaskOutput;
  /** Name of the loss function. A runtime with built-in loss functions checks it. */
  readonly lossName: string;
  /** Loss of a model that has learned nothing. The limits for received models are multiples of it. */
  readonly baselineLoss: number;
  /**
   * A proposed version is accepted when its loss is at most the local model's loss times this factor, plus the margin. Honest models
   * differ by what they were trained on last, most where each validator has only some labels; bad ones differ far more.
   */
  readonly lossFactor: number;
  /** Difference in loss that is too small to reject a proposed version for. */
  readonly lossMargin: number;
  /** How much a record with this label counts in a mean loss. */
  weight(label: number): number;
  /** The targets of a mini-batch: `output.units` numbers for each label. */
  targets(labels: Labels): Float32Array;
  /** Mean of the weighted losses of a mini-batch, as a differentiable tensor. */
  batchLoss(core: typeof Core, outputs: Core.Tensor, targets: Core.Tensor): Core.Scalar;
  /** Loss of one record, without its weight. */
  loss(outputs: Float32Array, label: number): number;
  /** Accuracy on one record, 0..1; NaN for regression. */
  accuracy(outputs: Float32Array, label: number): number;
  /**
   * The prediction for one record: its outputs after `output.activation` and `output.scaling`.
   * @param isExact whether it must have the same bits on every processor
   */
  predict(outputs: Float32Array, isExact?: boolean): number[];
  createMeter(): Meter;
}

/** Computes the metrics of a task besides loss and accuracy, from one record after another. */
export interface Meter {
  add(outputs: Float32Array, label: number): void;
  /** A metric that is not defined for these records is not finite. */
  result(): Metrics;
}

/** The label of a record, and the class or quantity that was predicted for it. */
export interface Outcome {
  readonly actual: number;
  readonly predicted: number;
}
