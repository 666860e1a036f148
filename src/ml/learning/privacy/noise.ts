import { randomFillSync } from 'node:crypto';
import type { Random } from '../../../lib/base/index.ts';

/** 32-bit words that are drawn at once. */
const WORDS = 4096;

/** Uniform numbers with 53 bits from the cryptographic generator. With a seed, or Math.random, others could subtract the noise. */
export function secureRandom(): Random {
  const words = new Uint32Array(WORDS);
  let used = WORDS;
  return () => {
    if (used === WORDS) {
      randomFillSync(words);
      used = 0;
    }
    const [high, low] = [words[used++] as number, words[used++] as number];
    return ((high >>> 5) * 2 ** 26 + (low >>> 6)) / 2 ** 53;
  };
}

/** Fills an array with independent normal numbers of mean 0 (Box and Muller 1958). */
export function fillGaussian(into: Float64Array, deviation: number, random: Random): void {
  for (let i = 0; i < into.length; i += 2) {
    const radius = deviation * Math.sqrt(-2 * Math.log(1 - random()));
    const angle = 2 * Math.PI * random();
    into[i] = radius * Math.cos(angle);
    if (i + 1 < into.length) into[i + 1] = radius * Math.sin(angle);
  }
}

/** Poisson sampling: each of the positions 0 .. rows - 1 is chosen independently with probability `rate`. There may be none. */
export function poissonSample(rows: number, rate: number, random: Random): Int32Array {
  const chosen: number[] = [];
  // The gaps between chosen rows are geometric, so the time does not grow with the rows that are left out.
  const gap = (): number => Math.floor(Math.log(1 - random()) / Math.log1p(-rate));
  for (let row = gap(); row < rows; row += 1 + gap()) chosen.push(row);
  return Int32Array.from(chosen);
}
