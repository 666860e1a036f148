import type { NamedTensorMap, Variable } from '@tensorflow/tfjs-core';
import { decodeState, encodeState, type Restorable } from '../optimizer-state.ts';
import type { Backend } from './backend.ts';
import { OptimizerSlots } from './optimizer-slots.ts';

const BETA_1 = 0.9;
const BETA_2 = 0.999;

/** Adam (Kingma and Ba 2015), with the same bits as the optimizer of TensorFlow.js, whose state cannot be restored exactly. */
export class TensorFlowAdam implements Restorable {
  readonly #core: Backend['core'];
  readonly #weights: readonly Variable[];
  readonly #means: OptimizerSlots;
  readonly #squares: OptimizerSlots;
  /** Both betas to the power of the number of the next step, in float32. */
  #powers: readonly [number, number] = [Math.fround(BETA_1), Math.fround(BETA_2)];

  constructor(backend: Backend, weights: readonly Variable[]) {
    this.#core = backend.core;
    this.#weights = weights;
    this.#means = new OptimizerSlots(backend, weights);
    this.#squares = new OptimizerSlots(backend, weights);
  }

  /** To be called within `tidy`. */
  step(gradients: NamedTensorMap, rate: number): void {
    const { add, mul, div, sqrt, square, scalar, backend } = this.#core;
    const [first, second] = this.#powers;
    const [correction1, correction2] = [scalar(1 - first), scalar(1 - second)];
    for (const weight of this.#weights) {
      const gradient = gradients[weight.name];
      if (gradient === undefined) continue;
      const [mean, squared] = [this.#means.of(weight), this.#squares.of(weight)];
      mean.assign(add(mul(mean, BETA_1), mul(gradient, 1 - BETA_1)));
      squared.assign(add(mul(squared, BETA_2), mul(square(gradient), 1 - BETA_2)));
      const direction = div(div(mean, correction1), add(sqrt(div(squared, correction2)), backend().epsilon()));
      weight.assign(add(mul(direction, -rate), weight));
    }
    this.#powers = [Math.fround(first * Math.fround(BETA_1)), Math.fround(second * Math.fround(BETA_2))];
  }

  state(into?: Uint8Array): Uint8Array {
    return encodeState({ counters: this.#powers, arrays: [this.#means.read(), this.#squares.read()] }, into);
  }

  restore(state: Uint8Array): boolean {
    const decoded = decodeState(state, { counters: 2, arrays: 2, weights: this.#means.size });
    if (decoded === undefined) return false;
    const powers = decoded.counters as [number, number];
    const [means, squares] = decoded.arrays as [Float32Array, Float32Array];
    if (powers.some((power) => power < 0 || power >= 1) || squares.some((value) => value < 0)) return false;
    this.#powers = powers;
    this.#means.write(means);
    this.#squares.write(squares);
    return true;
  }

  dispose(): void {
    this.#means.dispose();
    this.#squares.dispose();
  }
}
