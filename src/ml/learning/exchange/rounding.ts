/** Keeps the rounding of weights to 8 bits from changing what is learned. See ADR 128. */
import type { Slot } from '../model/weight-layout.ts';
import { int8Scale } from './compression.ts';

/** Own weights whose steps are larger than those of the sender by more than this factor say nothing about the sender's. */
const MAX_SCALE_RATIO = 2;

/** A weight of fewer steps is small: rounding can change it by more than an eighth. */
const MIN_STEPS = 4;
/** What batch normalization adds to a variance by default. Smaller variances have no effect. */
const EPSILON = 1e-3;

const isVariance = ({ name }: Slot): boolean => name.endsWith('/moving_variance');

/**
 * Whether 8 bits are too few for a tensor, since its largest weight sets the step for all. That is so if most of its weights are small, zeros
 * aside. Among variances, one small one is enough, because inputs are divided by it.
 */
export function isTooCoarse(weights: Float32Array, slots: readonly Slot[]): boolean {
  return slots.some((slot) => {
    const tensor = weights.subarray(slot.offset, slot.offset + slot.length);
    const least = MIN_STEPS * int8Scale(tensor);
    return isVariance(slot) ? tensor.some((variance) => variance + EPSILON < least) : areMostBelow(tensor, least);
  });
}

/** Zeros do not count. */
function areMostBelow(tensor: Float32Array, least: number): boolean {
  const { length } = tensor;
  // It stops once the rest cannot change the result, which is usually after little more than half of the weights.
  let lead = 0;
  for (let i = 0; i < length && lead < length - i; i++) {
    const magnitude = Math.abs(tensor[i] as number);
    if (magnitude >= least) lead++;
    else if (magnitude > 0) lead--;
  }
  return lead < 0;
}

/**
 * What 8 bits would take from the own weights. Adding it to received weights keeps a merge from undoing small updates.
 *
 * For example, with steps of 1, two validators have trained a weight from 5 to 5.2, and both send 5. A plain merge takes them back to 5.1,
 * and they never reach 6. With its own error of 0.2, each reads the other's 5 as 5.2.
 */
export class RoundingError {
  readonly #slots: readonly Slot[];
  readonly #errors: Float32Array;
  readonly #scales: readonly number[];

  constructor(own: Float32Array, slots: readonly Slot[]) {
    const errors = new Float32Array(own.length);
    this.#slots = slots;
    this.#errors = errors;
    this.#scales = slots.map(({ offset, length }) => {
      const end = offset + length;
      const scale = int8Scale(own.subarray(offset, end));
      if (scale === 0) return scale;
      for (let i = offset; i < end; i++) {
        const weight = own[i] as number;
        errors[i] = weight - Math.fround(Math.floor(weight / scale + 0.5) * scale);
      }
      return scale;
    });
  }

  /** @param scales the step to which the sender has rounded each tensor */
  addTo(received: Float32Array, scales: readonly number[]): void {
    const errors = this.#errors;
    this.#slots.forEach((slot, at) => {
      if ((this.#scales[at] as number) > MAX_SCALE_RATIO * (scales[at] as number)) return;
      const from = slot.offset;
      const to = from + slot.length;
      for (let i = from; i < to; i++) received[i] = (received[i] as number) + (errors[i] as number);
      // A variance that was rounded to 0 must not become negative.
      if (isVariance(slot)) for (let i = from; i < to; i++) received[i] = Math.abs(received[i] as number);
    });
  }
}
