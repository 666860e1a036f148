/** Takes steps that depend on earlier gradients, for weights in the memory of a trainer. Positions are in numbers. */
export interface Optimizer {
  /** Begins a step, in which `move` is called for all weights, part by part. */
  begin(rate: number): void;
  /** Moves weights against their gradients. The count is a multiple of four. */
  move(weights: number, gradients: number, count: number): void;
  /** Ends the step. An optimizer that needs all gradients first moves the weights only now. */
  end?(rate: number): void;
}

/** Memory of an optimizer. */
export interface OptimizerSpace {
  readonly numbers: Float32Array;
  /** Number of weights, which are the first numbers in memory. */
  readonly weights: number;
  /** Two numbers for each weight, which start at 0: first one for all weights, then the other. */
  readonly kept: number;
  /** Room for FACTORS numbers. */
  readonly factors: number;
}

export const FACTORS = 8;

/** Smaller numbers are not kept. */
export const LEAST = 1e-30;
