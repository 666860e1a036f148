import type { WasmMemory } from '../../../simd/index.ts';
import {
  type Elementwise,
  type ElementwiseKernel,
  f32x4,
  flushToZero,
  loadElementwise,
  local,
  v128,
} from '../../../simd/index.ts';
import { FLUSH_THRESHOLD } from './optimizer.ts';

/** Weights of dead units only decay. They are flushed to zero, because subnormal numbers are slow. */
const SHRINK: Elementwise = {
  arrays: 1,
  scalars: 2,
  variables: 1,
  body: ([weight = []], [factor = [], threshold = []], [shrunk = 0]) => [
    ...local.set(shrunk, f32x4.mul(v128.load(weight, 0), factor)),
    ...v128.store(weight, 0, flushToZero(shrunk, threshold)),
  ],
};

/** Decoupled weight decay (Loshchilov and Hutter 2019), for weights in WebAssembly memory. */
export class WeightDecay {
  readonly #heap: Float32Array;
  readonly #scalars: number;
  readonly #decay: number;
  readonly #shrink: ElementwiseKernel;

  /** @param scalars position of two floats that nothing else uses */
  constructor(memory: WasmMemory, scalars: number, decay: number) {
    this.#heap = new Float32Array(memory.buffer);
    this.#scalars = scalars;
    this.#decay = decay;
    this.#shrink = loadElementwise(memory, SHRINK);
  }

  /** Multiplies `count` weights by 1 - rate * decay. The count is a multiple of four. */
  apply(weights: number, count: number, rate: number): void {
    this.#heap.set([1 - rate * this.#decay, FLUSH_THRESHOLD], this.#scalars);
    this.#shrink([weights], count, this.#scalars);
  }
}
