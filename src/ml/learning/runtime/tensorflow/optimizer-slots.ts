import type { Variable } from '@tensorflow/tfjs-core';
import { unsignZeros } from '../optimizer-state.ts';
import type { Backend } from './backend.ts';

/** One value of an optimizer for each trainable weight, at first 0. A weight gets memory for it only when it is used. */
export class OptimizerSlots {
  /** Number of values. */
  readonly size: number;
  readonly #core: Backend['core'];
  readonly #weights: readonly Variable[];
  readonly #slots = new Map<Variable, Variable>();

  constructor({ core }: Backend, weights: readonly Variable[]) {
    this.#core = core;
    this.#weights = weights;
    this.size = weights.reduce((sum, { size }) => sum + size, 0);
  }

  /** Undefined until `of` or `write` was called. */
  find(weight: Variable): Variable | undefined {
    return this.#slots.get(weight);
  }

  /** To be called within `tidy`. */
  of(weight: Variable): Variable {
    const slot = this.#slots.get(weight) ?? this.#core.variable(this.#core.zerosLike(weight), false);
    this.#slots.set(weight, slot);
    return slot;
  }

  read(): Float32Array {
    const flat = new Float32Array(this.size);
    let at = 0;
    for (const weight of this.#weights) {
      flat.set(this.#slots.get(weight)?.dataSync() ?? [], at);
      at += weight.size;
    }
    return unsignZeros(flat);
  }

  write(flat: Float32Array): void {
    let at = 0;
    for (const weight of this.#weights) {
      const values = flat.slice(at, at + weight.size);
      this.#core.tidy(() => this.of(weight).assign(this.#core.tensor(values, weight.shape)));
      at += weight.size;
    }
  }

  dispose(): void {
    for (const slot of this.#slots.values()) slot.dispose();
  }
}
