import type { Restorable } from '../optimizer-state.ts';

/** An optimizer with state, for weights in WebAssembly memory. Positions are indices of floats. */
export interface Optimizer extends Restorable {
  /** Begins a step, in which `update` is called for each block of weights. */
  begin(rate: number): void;
  /** Applies gradients to weights. The count is a multiple of four. */
  update(weights: number, gradients: number, count: number): void;
  /** Ends the step. An optimizer that needs all gradients first updates the weights only now. */
  end?(rate: number): void;
}

/** Memory of an optimizer. */
export interface OptimizerMemory {
  readonly heap: Float32Array;
  /** Number of weights, which are at the start of the memory. */
  readonly weights: number;
  /** The optimizer state: up to two arrays with one float for each weight, initially 0. */
  readonly state: number;
  /** Space for MAX_SCALARS floats. */
  readonly scalars: number;
}

export const MAX_SCALARS = 8;

/** Smaller values in the optimizer state are flushed to zero. */
export const FLUSH_THRESHOLD = 1e-30;
