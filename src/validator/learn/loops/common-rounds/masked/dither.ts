/**
 * Keeps a weighted sum from being split into its parts. Trained weights lie on the grid of their number type, so the sum of two owners is
 * `rows₁ · k₁ + rows₂ · k₂` steps with small whole numbers, which often has only one solution. Secret uniform noise of one step makes each part
 * continuous. It has the mean 0, and is no larger than what rounding to that type has lost.
 */
import { createCipheriv, createHmac } from 'node:crypto';
import { sum } from '../rules/shares.ts';
import { eightBitGridOf, type Grid, withValues } from './eight-bits.ts';
import { bytesOf, wordsOf } from './rings.ts';

/** What the numbers of one tensor have in common. */
export interface Survey {
  /** The bitwise or of all, as float32. */
  readonly bits: number;
  /** For each narrow type and each exponent, how many have the last bit of that type. */
  readonly users: readonly (readonly number[])[];
  readonly areQuarters: boolean;
  /** See withValues. */
  readonly values: ReadonlySet<number> | undefined;
}

export const NO_GRID: Grid = { share: 0, least: 0 };
const FLOAT32: Grid = { share: 2 ** -23, least: 0 };
/** The last bit of a float32 that bfloat16 and float16 use. */
const [BFLOAT16_BIT, FLOAT16_BIT] = [16, 13];
const NARROW_TYPES = [
  { share: 2 ** -7, least: 0, last: BFLOAT16_BIT },
  { share: 2 ** -10, least: 2 ** -24, last: FLOAT16_BIT },
] as const;
/** Fewer numbers may fit a narrow type by chance. */
const MIN_ROUNDED = 16;
/** Exact figures, such as medians or shares of 256 rows, have no finer step. */
const FINEST_EXACT_STEP = 2 ** -10;
const [EXPONENTS, EXPONENT_OF_ONE] = [256, 127];

export const NOTHING_SURVEYED: Survey = { bits: 0, users: [], areQuarters: true, values: new Set() };

export function surveyed({ bits: before, users, areQuarters, values }: Survey, numbers: Float32Array): Survey {
  const words = wordsOf(bytesOf(numbers));
  const countsOf = (type: number): number[] => users[type]?.slice() ?? new Array<number>(EXPONENTS).fill(0);
  const [ofBfloat16, ofFloat16] = [countsOf(0), countsOf(1)];
  let bits = before;
  // One number of float32 settles the matter.
  for (let at = 0; at < words.length && endsAt(bits, FLOAT16_BIT); at++) {
    const word = words[at] as number;
    const exponent = (word >> 23) & 0xff;
    bits |= word;
    ofBfloat16[exponent] = (ofBfloat16[exponent] as number) + ((word >> BFLOAT16_BIT) & 1);
    ofFloat16[exponent] = (ofFloat16[exponent] as number) + ((word >> FLOAT16_BIT) & 1);
  }
  const isQuarter = (number: number): boolean => Number.isInteger(4 * number);
  return {
    bits,
    users: [ofBfloat16, ofFloat16],
    areQuarters: areQuarters && numbers.every(isQuarter),
    values: withValues(values, numbers),
  };
}

const endsAt = (bits: number, last: number): boolean => (bits & ((1 << last) - 1)) === 0;

/** Exact figures have one step at all sizes, so they use the last bit of a type only between two powers of two. Those do not count. */
function roundedIn(users: readonly number[] = [], share: number): number {
  const lowest = users.findIndex((count) => count > 0);
  return sum(users.slice(share * 2 ** (lowest - EXPONENT_OF_ONE) >= FINEST_EXACT_STEP ? lowest + 1 : 0));
}

/**
 * The bits must tell the type, since much code widens its tensors to float32 itself. Figures that fit a narrow type without having been
 * rounded to it, such as counts and medians, have to stay exact.
 *
 * @param byRows otherwise all count the same, and only a scale of its own can tell one part from another
 */
export function gridsOf(surveys: readonly Survey[], byRows: boolean): Grid[] {
  const fits = ({ bits, areQuarters }: Survey, last: number): boolean => !areQuarters && endsAt(bits, last);
  const used = NARROW_TYPES.filter(
    ({ last, share }, type) =>
      sum(surveys.map((one) => (fits(one, last) ? roundedIn(one.users[type], share) : 0))) >= MIN_ROUNDED,
  );
  return surveys.map((one) => {
    const ofEightBits = one.areQuarters ? undefined : eightBitGridOf(one.values);
    if (!byRows) return ofEightBits === undefined || ofEightBits.scale === 1 ? NO_GRID : ofEightBits;
    return ofEightBits ?? used.find(({ last }) => fits(one, last)) ?? FLOAT32;
  });
}

/** The noise of one piece of work. A part that is sent again must have the same bytes, so it follows from a secret. */
export class Dither {
  readonly grids: readonly Grid[];
  readonly #secret: Uint8Array;

  /** @param secret 32 random bytes */
  constructor(grids: readonly Grid[], secret: Uint8Array) {
    this.grids = grids;
    this.#secret = secret;
  }

  /** A word for each weight from this byte on, which is a multiple of 16. */
  wordsAt(offset: number, bytes: number): Int32Array {
    const counter = Buffer.alloc(16);
    counter.writeBigUInt64BE(BigInt(offset / 16), 8);
    return wordsOf(createCipheriv('aes-256-ctr', this.#secret, counter).update(new Uint8Array(bytes)));
  }

  /** A number from 0 to 1 for anything besides weights. */
  unitFor(what: string): number {
    return createHmac('sha256', this.#secret).update(what).digest().readUInt32LE() / 2 ** 32;
  }
}
