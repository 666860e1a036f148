/** The integers that masked sums add. A vector is an array of little-endian words of 32 bits. Pure. */
import { kernels } from '../weights/kernels.ts';

/** Adds a vector to another of the same length, or subtracts it. */
export type Ring = (into: Int32Array, from: Int32Array, sign: 1 | -1) => void;

/** Integers modulo 2³², for the changes of weights. */
export const NARROW: Ring = (into, from, sign) => kernels().addWords(into, from, sign);

const WIDE_WORDS = 8;
export const WIDE_BYTES = 4 * WIDE_WORDS;
const WIDE_BITS = 8 * WIDE_BYTES;
/** So many bits of a wide number are behind the point. The others hold 64 products of the most rows and the largest change. */
export const FRACTION_BITS = 72;

/** Integers modulo 2²⁵⁶, for rows and figures. Words that were summed without a carry would tell more than the sum of the numbers. */
export const WIDE: Ring = (into, from, sign) => {
  for (let at = 0, carry = 0; at < into.length; at++) {
    const sum = ((into[at] as number) >>> 0) + sign * ((from[at] as number) >>> 0) + (at % WIDE_WORDS && carry);
    into[at] = sum;
    carry = Math.floor(sum / 2 ** 32);
  }
};

/** Exact, which the operator `**` need not be. */
export const powerOfTwo = (exponent: number): number =>
  exponent < 0 ? 1 / powerOfTwo(-exponent) : Number(1n << BigInt(exponent));

/** Finite numbers as a wide vector. They are rounded up, so that a bound stays one. */
export const encodeWide = (numbers: readonly number[]): Int32Array =>
  wideOf(numbers.map((number) => BigInt(Math.ceil(number * powerOfTwo(FRACTION_BITS)))));

/** Integers as a wide vector. */
export function wideOf(integers: readonly bigint[]): Int32Array {
  const words = new Int32Array(WIDE_WORDS * integers.length);
  for (const [index, integer] of integers.entries())
    for (let at = 0; at < WIDE_WORDS; at++)
      words[index * WIDE_WORDS + at] = Number(BigInt.asIntN(32, integer >> BigInt(32 * at)));
  return words;
}

/** The signed integers of a wide vector. */
export const decodeWide = (words: Int32Array): bigint[] =>
  Array.from({ length: words.length / WIDE_WORDS }, (_, index) => {
    const own = words.subarray(index * WIDE_WORDS, (index + 1) * WIDE_WORDS);
    return BigInt.asIntN(
      WIDE_BITS,
      own.reduceRight((all, word) => (all << 32n) | BigInt(word >>> 0), 0n),
    );
  });

export const numberOf = (fixed: bigint): number => Number(fixed) / powerOfTwo(FRACTION_BITS);

export const bytesOf = ({ buffer, byteOffset, byteLength }: Int32Array | Float32Array): Uint8Array =>
  new Uint8Array(buffer, byteOffset, byteLength);

/** A view if the bytes are aligned, and otherwise a copy. */
export function wordsOf(bytes: Uint8Array): Int32Array {
  const { buffer, byteOffset } = bytes.byteOffset % 4 === 0 ? bytes : new Uint8Array(bytes);
  return new Int32Array(buffer, byteOffset, bytes.length / 4);
}
