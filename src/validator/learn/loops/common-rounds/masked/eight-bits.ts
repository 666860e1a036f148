/**
 * Recognises a tensor of 8-bit floats, also if the code has multiplied it by a scale. Pure.
 * Their dither is coarse, so each tensor has to show by itself that it was rounded, and holds no exact figures.
 */
import { bytesOf, wordsOf } from './rings.ts';

const MAX_VALUES = 2 ** 8;
/** How many numbers e5m2 and e4m3 have from one power of two to the next. */
const SIGNIFICANDS = [4, 8];
/** Fewer different numbers may fit a type by chance. */
const MIN_ROUNDED = 8;
/** A product with a scale may have been rounded to bfloat16, and so may the one from which the scale is taken. */
const TOLERANCE = 2 ** -7;
const SLOT_BITS = 10;

/** @returns the different numbers of both; undefined if they are too many for 8 bits */
export function withValues(
  before: ReadonlySet<number> | undefined,
  numbers: Float32Array,
): ReadonlySet<number> | undefined {
  if (before === undefined) return undefined;
  const [values, words] = [new Set(before), wordsOf(bytesOf(numbers))];
  // Far quicker than asking the set. It takes 0 for known, which tells nothing about a type.
  const seen = new Int32Array(2 ** SLOT_BITS);
  for (let at = 0; at < words.length; at++) {
    const word = words[at] as number;
    const slot = Math.imul(word, 0x9e37_79b1) >>> (32 - SLOT_BITS);
    if (seen[slot] === word) continue;
    seen[slot] = word;
    if (values.add(numbers[at] as number).size > MAX_VALUES) return undefined;
  }
  return values;
}

/** The numbers of a type. A step is `share` times the power of two below a number, and at least `least`. */
export interface Grid {
  readonly share: number;
  readonly least: number;
  /** What all numbers and powers of two were multiplied by, from 1 to 2. Default: 1. */
  readonly scale?: number;
}

const powerBelow = (size: number): number => 2 ** Math.floor(Math.log2(size));

/** Undefined unless these different numbers were rounded to 8 bits. */
export function eightBitGridOf(values: ReadonlySet<number> = new Set()): Grid | undefined {
  const numbers = [...values].filter((value) => value !== 0);
  // A scale changes which significands there are, and not how many. It is one of them.
  const significands = new Set(numbers.map((one) => Math.abs(one) / powerBelow(Math.abs(one))));
  return SIGNIFICANDS.filter((count) => significands.size <= count)
    .flatMap((count) => [...significands, 1].flatMap((scale) => gridOf(numbers, 1 / count, scale) ?? []))
    .at(0);
}

function gridOf(numbers: readonly number[], share: number, scale: number): Grid | undefined {
  const stepsOfLastBit: number[] = [];
  let least = Number.POSITIVE_INFINITY;
  for (const number of numbers) {
    const size = Math.abs(number) / scale;
    const step = share * powerBelow(size * (1 + TOLERANCE));
    const steps = Math.round(size / step);
    if (!(Math.abs(steps * step - size) <= TOLERANCE * size)) return undefined;
    least = Math.min(least, step * (steps & -steps));
    if (steps % 2 === 1) stepsOfLastBit.push(step);
  }
  // Exact figures have one step at all sizes, so they use the last bit only between two powers of two.
  const finest = Math.min(...stepsOfLastBit);
  const rounded = stepsOfLastBit.filter((step) => step > finest).length;
  return rounded >= MIN_ROUNDED ? { share, least: least * scale, scale } : undefined;
}
