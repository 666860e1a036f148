import type { MultiplyAdd } from '../../../simd/index.ts';
import type { PixelKernels } from './pixels.ts';
import type { ReluKernels } from './relu.ts';

/** The memory and the kernels that all layers share. */
export interface Workspace {
  /** The whole WebAssembly memory. Positions are indices into it. */
  readonly heap: Float32Array;
  readonly multiplyAdd: MultiplyAdd;
  readonly pixels: PixelKernels;
  readonly relu: ReluKernels;
  /** See Placement. */
  readonly block: number;
  readonly patches: number;
  readonly ones: number;
}

/** Updates `count` weights. @param addGradients accumulates their gradients at a position */
export type UpdateWeights = (
  kind: 'kernel' | 'bias',
  weights: number,
  count: number,
  addGradients: (into: number) => void,
) => void;

/** A layer that has been allocated in WebAssembly memory. */
export interface SimdLayer {
  /** The forward pass for the first `records` records. */
  forward(records: number): void;
  /** The backward pass: computes the input gradient, and overwrites the output gradient. */
  backward(records: number): void;
  /** Updates the weights, after `backward`. Absent in a layer that has none. */
  update?(records: number, update: UpdateWeights): void;
}
