import { type Elementwise, type ElementwiseProgram, loadElementwise } from './elementwise.ts';
import { f32x4, v128 } from './wasm-code.ts';
import type { WasmMemory } from './wasm-engine.ts';

export interface ReluPrograms {
  /** Replaces numbers below 0. */
  readonly rectify: ElementwiseProgram;
  /** For results and their gradient: the gradient becomes 0 where the result is 0. */
  readonly passBack: ElementwiseProgram;
}

const RECTIFY: Elementwise = {
  arrays: 1,
  factors: 0,
  variables: 0,
  body: ([result = []]) => v128.store(result, 0, f32x4.max(v128.load(result, 0), v128.const(0))),
};

const PASS_BACK: Elementwise = {
  arrays: 2,
  factors: 0,
  variables: 0,
  body: ([result = [], gradient = []]) =>
    v128.store(gradient, 0, v128.and(v128.load(gradient, 0), f32x4.gt(v128.load(result, 0), v128.const(0)))),
};

/** The processor must have vector instructions. */
export const loadRelu = (memory: WasmMemory): ReluPrograms => ({
  rectify: loadElementwise(memory, RECTIFY),
  passBack: loadElementwise(memory, PASS_BACK),
});
