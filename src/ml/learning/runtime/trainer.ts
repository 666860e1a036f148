import type { Labels } from '../../data/index.ts';

/**
 * Weights, and what is computed with them. Weights are read and written as flat arrays, because merging, averaging and compression are
 * fast on these.
 */
export interface Trainer {
  /** Replaces the weights. */
  write(flat: Float32Array): void;
  /** Moves the weights towards others, by this share of the way. */
  blend(flat: Float32Array, share: number): void;
  /** Changes the momentum as if the step that led to `age` had also moved the weights by `share * (to - from)`. Without momentum it does nothing. */
  follow(from: Float32Array, to: Float32Array, share: number, age: number): void;
  /** Copies the weights out if all are finite numbers. @returns whether they are */
  read(into: Float32Array): boolean;
  /**
   * The state of the optimizer. With the weights, it is all that later steps depend on, besides their arguments and the seed.
   * @param into memory of the state's size to write it to. Default: new memory
   */
  state(into?: Uint8Array): Uint8Array;
  /** Replaces the state of the optimizer. @returns false, and changes nothing, if the size is wrong or a value is impossible */
  restore(state: Uint8Array): boolean;
  /** All randomness in the following steps (dropout) follows from this 32-bit seed. */
  reseed(seed: number): void;
  /** Trains one step on rows of scaled features; `age` is the model's age after it. @returns the mean loss before the step */
  step(features: Float32Array, labels: Labels, age: number): number;
  /**
   * The outputs of the last layer for rows of scaled features, without the task's activation and scaling.
   * @param arithmetic with `fastest`, even an exact model may give other bits on another processor
   */
  logits(features: Float32Array, arithmetic?: 'fastest'): Float32Array;
  dispose(): void;
}

/** The two halves of a step of DP-SGD. Gradients have the layout of the weights. */
export interface ClippingTrainer {
  /** `addClipped` takes one row at a time, in any number of pieces. */
  readonly isRowByRow?: true;
  /**
   * Adds the gradient of each row to `sum`, scaled down to a norm of at most `clip`. No row influences the gradient of another one, and
   * a gradient that is not finite is left out. Weights and optimizer do not change.
   */
  addClipped(features: Float32Array, labels: Labels, clip: number, sum: Float64Array): void;
  /** Takes a step of the optimizer with this gradient; `age` is the model's age after it. */
  descend(gradient: Float32Array, age: number): void;
}

/** The factor that clips a gradient; 0 if it is not finite. */
export const clipFactor = (squaredNorm: number, clip: number): number =>
  Number.isFinite(squaredNorm) ? Math.min(1, clip / Math.sqrt(squaredNorm)) : 0;
