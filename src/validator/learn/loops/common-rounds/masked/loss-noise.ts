/**
 * Keeps a sum of small fractions, such as accuracies, from being split: 53 bits of `rows₁ · k₁ / n₁ + rows₂ · k₂ / n₂` leave one solution.
 * So these get secret noise below the precision that a comparison of weights needs.
 */
import { createHmac } from 'node:crypto';
import { MIN_GAIN } from '../../../measuring/better-loss.ts';
import type { Losses } from '../rules/figures.ts';

/** With larger denominators, many a loss would be a fraction by chance. */
const [MAX_DENOMINATOR, MAX_FLOAT32_DENOMINATOR] = [2 ** 16, 2 ** 10];
/** Those of the significand of float16. */
const NARROW_BITS = 11;

function isFraction(figure: number): boolean {
  const exponent = Math.floor(Math.log2(Math.abs(figure)));
  if (Number.isInteger(figure * 2 ** (NARROW_BITS - 1 - exponent))) return true;
  for (let denominator = 2; denominator <= MAX_DENOMINATOR; denominator++) {
    const near = Math.round(figure * denominator) / denominator;
    if (near === figure || (denominator <= MAX_FLOAT32_DENOMINATOR && Math.fround(near) === figure)) return true;
  }
  return false;
}

/** It serves many rounds, since the best weights have the same figure in each, and new noise would average out. */
export class LossNoise {
  readonly #secret: Uint8Array;

  /** @param secret 32 random bytes */
  constructor(secret: Uint8Array) {
    this.#secret = secret;
  }

  /**
   * The noise of two figures together is less than a gain, so weights that are no better do not become the best.
   * It passes no whole number, so an accuracy stays within 0 and 1.
   *
   * @param areMetrics whether they are no losses. Most metrics are made of counts, even if they do not show it, as a mean of F1 does not
   */
  addedTo(losses: Losses, areMetrics: boolean): Losses {
    const noisy = (figure: number): number => {
      if (!areMetrics && !isFraction(figure)) return figure;
      const reach = Math.min((MIN_GAIN / (2 + MIN_GAIN)) * Math.abs(figure), Math.abs(figure - Math.round(figure)));
      const unit = createHmac('sha256', this.#secret).update(String(figure)).digest().readUInt32LE() / 2 ** 32;
      return figure + reach * (2 * unit - 1);
    };
    return { ...losses, result: noisy(losses.result), rival: noisy(losses.rival) };
  }
}
