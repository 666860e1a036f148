/**
 * Keeps a weighted sum from being split into its parts. Trained weights lie on the grid of their number type, so the sum of two owners is
 * `rows₁ · k₁ + rows₂ · k₂` steps with small whole numbers, which often has only one solution. Secret uniform noise of one step makes each part
 * continuous. It has the mean 0, and is no larger than what rounding to that type has lost.
 */
import { createCipheriv, createHmac } from 'node:crypto';
import { sum } from '../rules/shares.ts';
import { bytesOf, wordsOf } from './rings.ts';

/** The numbers of a type. A step is `share` times the power of two below a number, and at least `least`. */
export interface Grid {
  readonly share: number;
  readonly least: number;
}

/** What the numbers of one tensor have in common. */
export interface Survey {
  /** The bitwise or of all, as float32. */
  readonly bits: number;
  /** For each narrow type, how many have its last bit. */
  readonly users: readonly number[];
  readonly areWhole: boolean;
}

const FLOAT32: Grid = { share: 2 ** -23, least: 0 };
/** The last bit of a float32 that bfloat16 and float16 use. */
const [BFLOAT16_BIT, FLOAT16_BIT] = [16, 13];
const NARROW_TYPES = [
  { share: 2 ** -7, least: 0, last: BFLOAT16_BIT },
  { share: 2 ** -10, least: 2 ** -24, last: FLOAT16_BIT },
] as const;
/** Fewer numbers may fit a narrow type by chance. */
const MIN_USERS = 16;

export const NOTHING_SURVEYED: Survey = { bits: 0, users: [0, 0], areWhole: true };

export function surveyed({ bits: before, users, areWhole }: Survey, numbers: Float32Array): Survey {
  const words = wordsOf(bytesOf(numbers));
  let [bits, ofBfloat16 = 0, ofFloat16 = 0] = [before, ...users];
  // One number of float32 settles the matter.
  for (let at = 0; at < words.length && endsAt(bits, FLOAT16_BIT); at++) {
    const word = words[at] as number;
    bits |= word;
    ofBfloat16 += (word >> BFLOAT16_BIT) & 1;
    ofFloat16 += (word >> FLOAT16_BIT) & 1;
  }
  return { bits, users: [ofBfloat16, ofFloat16], areWhole: areWhole && numbers.every(Number.isInteger) };
}

const endsAt = (bits: number, last: number): boolean => (bits & ((1 << last) - 1)) === 0;

/** Code sends all tensors as float32, so their bits must tell the type. Whole numbers may be counts, which have to stay exact. */
export function gridsOf(surveys: readonly Survey[]): Grid[] {
  const fits = ({ bits, areWhole }: Survey, last: number): boolean => !areWhole && endsAt(bits, last);
  const used = NARROW_TYPES.filter(
    ({ last }, type) => sum(surveys.map((one) => (fits(one, last) ? (one.users[type] ?? 0) : 0))) >= MIN_USERS,
  );
  return surveys.map((one) => used.find(({ last }) => fits(one, last)) ?? FLOAT32);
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
