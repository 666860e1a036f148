import type { WasmMemory } from '../../../simd/index.ts';
import { type Elementwise, type ElementwiseKernel, f32x4, loadElementwise, v128 } from '../../../simd/index.ts';

export interface ReluKernels {
  /** Zeroes negative values, in place. */
  readonly forward: ElementwiseKernel;
  /** Takes outputs and their gradient, and zeroes the gradient where the output is 0. */
  readonly backward: ElementwiseKernel;
}

const FORWARD: Elementwise = {
  arrays: 1,
  scalars: 0,
  variables: 0,
  body: ([result = []]) => v128.store(result, 0, f32x4.max(v128.load(result, 0), v128.const(0))),
};

const BACKWARD: Elementwise = {
  arrays: 2,
  scalars: 0,
  variables: 0,
  body: ([result = [], gradient = []]) =>
    v128.store(gradient, 0, v128.and(v128.load(gradient, 0), f32x4.gt(v128.load(result, 0), v128.const(0)))),
};

/** Requires WebAssembly SIMD. */
export const loadRelu = (memory: WasmMemory): ReluKernels => ({
  forward: loadElementwise(memory, FORWARD),
  backward: loadElementwise(memory, BACKWARD),
});
