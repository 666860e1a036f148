import type { TargetScaling } from './task-options.ts';

/** The last layer that a task needs. It is apart from Task so that the library's types do not need those of TensorFlow.js. */
export interface TaskOutput {
  readonly units: number;
  /** Keras name of the final activation. It is removed from the model and applied in the loss and in `predict`, which is more accurate. */
  readonly activation: string;
  /** For regression: the prediction is `output / factor + offset`, and at least 0 with `nonNegative`. */
  readonly scaling?: TargetScaling;
  /** Completes "The output must be ..." in error messages. */
  readonly description: string;
  /** Completes "Models must ..." in error messages. */
  readonly purpose: string;
}
