import type { LoraSettings } from '../../../../api/index.ts';
import { mathOf } from '../../../../lib/base/index.ts';
import { normOf } from '../../model/weight-layout.ts';
import { decodeState, encodeState, type Restorable } from '../../runtime/optimizer-state.ts';

/** Lower than the usual 0.999, since runs have hundreds of steps and the first gradients are small. */
const BETA2 = 0.99;
const EPSILON = 1e-8;

type AdamSettings = Pick<LoraSettings, 'momentum' | 'nesterov' | 'maxNorm' | 'weightDecay'>;

/** Weights that have one learning rate. */
export interface ParameterGroup {
  readonly offset: number;
  readonly length: number;
  readonly rate: number;
  readonly isDecayed: boolean;
}

/** AdamW (Loshchilov and Hutter 2019) with gradient clipping. Its moments stay on the validator, and start again with it. */
export class AdamW implements Restorable {
  #settings: AdamSettings;
  readonly #first: Float32Array;
  readonly #second: Float32Array;
  readonly #pow: (x: number, y: number) => number;
  #steps = 0;

  constructor(size: number, settings: AdamSettings, isExact = false) {
    this.#settings = settings;
    this.#pow = mathOf(isExact).pow;
    this.#first = new Float32Array(size);
    this.#second = new Float32Array(size);
  }

  /**
   * Moves the weights in place. The gradient is `sums / divisor`.
   * @returns false if it is not finite; nothing has changed then
   */
  step(weights: Float32Array, sums: Float32Array, divisor: number, groups: readonly ParameterGroup[]): boolean {
    const { momentum, nesterov, maxNorm, weightDecay } = this.#settings;
    const norm = normOf(sums) / divisor;
    if (!Number.isFinite(norm)) return false;
    const scale = Math.min(1, maxNorm / norm) / divisor;
    const [first, second, steps] = [this.#first, this.#second, ++this.#steps];
    const firstBias = 1 - this.#pow(momentum, nesterov ? steps + 1 : steps);
    const secondBias = 1 - this.#pow(BETA2, steps);
    for (const { offset, length, rate, isDecayed } of groups) {
      const kept = isDecayed ? 1 - rate * weightDecay : 1;
      for (let i = offset; i < offset + length; i++) {
        const gradient = (sums[i] as number) * scale;
        const m = momentum * (first[i] as number) + (1 - momentum) * gradient;
        const v = BETA2 * (second[i] as number) + (1 - BETA2) * gradient * gradient;
        first[i] = m;
        second[i] = v;
        const ahead = nesterov ? momentum * m + (1 - momentum) * gradient : m;
        weights[i] = kept * (weights[i] as number) - (rate * ahead) / firstBias / (Math.sqrt(v / secondBias) + EPSILON);
      }
    }
    return true;
  }

  withoutMomentum<T>(takeSteps: () => T): T {
    const settings = this.#settings;
    this.#settings = { ...settings, momentum: 0 };
    try {
      return takeSteps();
    } finally {
      this.#settings = settings;
      // It has the last gradient, which was applied in full.
      this.#first.fill(0);
    }
  }

  state(into?: Uint8Array): Uint8Array {
    return encodeState({ counters: [this.#steps], arrays: [this.#first, this.#second] }, into);
  }

  restore(state: Uint8Array): boolean {
    const decoded = decodeState(state, { counters: 1, arrays: 2, weights: this.#first.length });
    if (decoded === undefined) return false;
    const [steps] = decoded.counters as [number];
    const [first, second] = decoded.arrays as [Float32Array, Float32Array];
    if (!Number.isSafeInteger(steps) || steps < 0 || second.some((value) => value < 0)) return false;
    this.#steps = steps;
    this.#first.set(first);
    this.#second.set(second);
    return true;
  }
}
