import { type Elementwise, type ElementwiseProgram, loadElementwise } from './elementwise.ts';
import { LEAST, type Optimizer, type OptimizerSpace } from './optimizer.ts';
import { f32x4, flushToZero, local, v128 } from './wasm-code.ts';
import type { WasmMemory } from './wasm-engine.ts';

/** Constants of Adam (Kingma and Ba 2015), as in TensorFlow.js. */
const BETA_1 = 0.9;
const BETA_2 = 0.999;
const EPSILON = 1e-7;

const MOVE: Elementwise = {
  arrays: 4,
  factors: 8,
  variables: 3,
  body: (
    [weight = [], mean = [], square = [], gradients = []],
    [beta1 = [], rest1 = [], beta2 = [], rest2 = [], minusPace = [], spread = [], epsilon = [], least = []],
    [gradient = 0, first = 0, second = 0],
  ) => [
    ...local.set(gradient, v128.load(gradients, 0)),
    ...local.set(first, f32x4.relaxed_madd(v128.load(mean, 0), beta1, f32x4.mul(local.get(gradient), rest1))),
    ...local.set(
      second,
      f32x4.relaxed_madd(
        v128.load(square, 0),
        beta2,
        f32x4.mul(f32x4.mul(local.get(gradient), local.get(gradient)), rest2),
      ),
    ),
    ...v128.store(mean, 0, flushToZero(first, least)),
    ...v128.store(square, 0, flushToZero(second, least)),
    ...local.set(
      first,
      f32x4.div(
        f32x4.mul(local.get(first), minusPace),
        f32x4.add(f32x4.sqrt(f32x4.mul(local.get(second), spread)), epsilon),
      ),
    ),
    ...v128.store(weight, 0, f32x4.add(v128.load(weight, 0), local.get(first))),
  ],
};

/** Adam, which keeps moving means of the gradients and of their squares. TensorFlow.js takes the same steps. */
export class Adam implements Optimizer {
  readonly #space: OptimizerSpace;
  readonly #move: ElementwiseProgram;
  #steps = 0;

  constructor(memory: WasmMemory, space: OptimizerSpace) {
    this.#space = space;
    this.#move = loadElementwise(memory, MOVE);
  }

  begin(rate: number): void {
    this.#steps++;
    // Both means start at 0, which is corrected here.
    const pace = rate / (1 - BETA_1 ** this.#steps);
    const spread = 1 / (1 - BETA_2 ** this.#steps);
    const { numbers, factors } = this.#space;
    numbers.set([BETA_1, 1 - BETA_1, BETA_2, 1 - BETA_2, -pace, spread, EPSILON, LEAST], factors);
  }

  move(weights: number, gradients: number, count: number): void {
    const { kept, weights: all, factors } = this.#space;
    this.#move([weights, kept + weights, kept + all + weights, gradients], count, factors);
  }
}
