/** A change of weights as integers. Each tensor has a scale of its own, a power of two that follows from the summed bounds. */
import { elementsOf } from '../../../../../lib/codec/index.ts';
import { offsetsOf, partBytesAt, type WeightStore } from '../weights/store.ts';
import type { Shapes } from '../weights/tensors.ts';
import { type Dither, NO_GRID, NOTHING_SURVEYED, type Survey, surveyed } from './dither.ts';
import { TurnError } from './masks.ts';
import { bytesOf, FRACTION_BITS, powerOfTwo, wordsOf } from './rings.ts';

/** A sum stays below 2³⁰, which leaves room for the rounding of each member. */
const SUM_BITS = 30;
/** Weights are read in blocks that fit into the cache of a core. */
const BLOCK = 32 * 1024;

/** @param bound the sum of weight times largest change of all members, as a wide integer */
export const scaleOf = (bound: bigint): number =>
  powerOfTwo(SUM_BITS + FRACTION_BITS - (bound > 0n ? bound.toString(2).length : 0));

const EXPONENT = 0x7f80_0000;

/** Numbers of one tensor in a block, and where they are in the array that is being filled. */
type Visit = (tensor: number, base: Float32Array, other: Float32Array, at: number) => void;

export class Change {
  readonly #store: WeightStore;
  readonly #base: string | undefined;
  readonly #weights: string | undefined;
  /** The index after the last weight of each tensor. */
  readonly #ends: readonly number[];
  readonly #blocks: readonly [Float32Array, Float32Array];
  readonly #dither: Dither | undefined;

  /** @param base undefined for zeros @param weights undefined for no change */
  constructor(
    store: WeightStore,
    shapes: Shapes,
    base: string | undefined,
    weights: string | undefined,
    dither?: Dither,
  ) {
    let end = 0;
    const size = Math.min(BLOCK, store.bytes / 4);
    [this.#store, this.#base, this.#weights] = [store, base, weights ?? base];
    this.#dither = dither;
    this.#ends = shapes.map(({ shape }) => {
      end += elementsOf(shape);
      return end;
    });
    this.#blocks = [new Float32Array(size), new Float32Array(size)];
  }

  /** The largest size of a change in each tensor, with its dither. It is not finite if a weight is not. */
  async largest(): Promise<number[]> {
    const dither = this.#dither;
    const largest = this.#ends.map(() => 0);
    // An exact bound would lie on the grid too.
    const steps = largest.map((_, tensor) => 0.5 + (dither?.unitFor(`bound ${tensor}`) ?? 0));
    await this.#visitAll((tensor, base, other) => {
      const own = largestOf(base, other, steps[tensor] as number, dither?.grids[tensor]);
      largest[tensor] = Math.max(largest[tensor] as number, own);
    });
    return largest;
  }

  /** Of the trained weights of each tensor. */
  async surveys(): Promise<Survey[]> {
    const surveys = this.#ends.map(() => NOTHING_SURVEYED);
    await this.#visitAll((tensor, _, other) => {
      surveys[tensor] = surveyed(surveys[tensor] as Survey, other);
    });
    return surveys;
  }

  /** The changes from this byte on, times the factors of their tensors. Too large factors make them wrap around, on all members alike. */
  integersAt(offset: number, bytes: number, factors: readonly number[]): Int32Array {
    const words = this.#dither?.wordsAt(offset, bytes) ?? new Int32Array(bytes / 4);
    this.#visit(offset, words.length, this.#weights, (tensor, base, other, at) =>
      round(words.subarray(at, at + base.length), base, other, factors[tensor] as number, this.#dither?.grids[tensor]),
    );
    return words;
  }

  /** The base from this byte on, plus summed integers over the divisors of their tensors. @throws TurnError if a weight is not finite */
  addedTo(offset: number, total: Int32Array, divisors: readonly number[]): Uint8Array {
    const weights = new Float32Array(total.length);
    this.#visit(offset, total.length, undefined, (tensor, base, _, at) => {
      const [into, from] = [weights.subarray(at, at + base.length), total.subarray(at, at + base.length)];
      if (!restore(into, base, from, divisors[tensor] as number))
        throw new TurnError('The sum gives weights that are not finite.');
    });
    return bytesOf(weights);
  }

  async #visitAll(visit: Visit): Promise<void> {
    const { bytes } = this.#store;
    for await (const offset of offsetsOf(bytes))
      this.#visit(offset, partBytesAt(offset, bytes) / 4, this.#weights, visit);
  }

  #visit(offset: number, count: number, weights: string | undefined, visit: Visit): void {
    using baseFile = this.#base === undefined ? undefined : this.#store.open(this.#base);
    using otherFile = weights === undefined ? undefined : this.#store.open(weights);
    const first = offset / 4;
    let tensor = 0;
    for (let at = 0; at < count; ) {
      while ((this.#ends[tensor] as number) <= first + at) tensor++;
      const size = Math.min(BLOCK, count - at, (this.#ends[tensor] as number) - first - at);
      const [base, other] = [this.#blocks[0].subarray(0, size), this.#blocks[1].subarray(0, size)];
      baseFile?.read(4 * (first + at), bytesOf(base));
      otherFile?.read(4 * (first + at), bytesOf(other));
      visit(tensor, base, other, at);
      at += size;
    }
  }
}

function largestOf(base: Float32Array, other: Float32Array, steps: number, { share, least } = NO_GRID): number {
  let [largest, zero] = [0, 0];
  for (let at = 0; at < base.length; at++) {
    const size = Math.abs((other[at] as number) - (base[at] as number));
    const reach = size + steps * (share * Math.abs(other[at] as number) + least);
    if (reach > largest && size > 0) largest = reach;
    zero += size - size;
  }
  return largest + zero;
}

/** A weight that has not changed gets no noise. @param into has a random word for each @param other is overwritten */
function round(
  into: Int32Array,
  base: Float32Array,
  other: Float32Array,
  factor: number,
  { share, least, scale = 1 } = NO_GRID,
): void {
  const [{ length }, words] = [into, wordsOf(bytesOf(other))];
  const [inverse, stepOfOne] = [1 / scale, share * scale];
  for (let at = 0; at < length; at++) {
    const change = (other[at] as number) - (base[at] as number);
    other[at] = (other[at] as number) * inverse;
    words[at] = (words[at] as number) & EXPONENT;
    const noise =
      change === 0 ? 0 : Math.max(least, stepOfOne * (other[at] as number)) * (into[at] as number) * 2 ** -32;
    into[at] = Math.floor((change + noise) * factor + 0.5);
  }
}

/** @returns whether all are finite */
function restore(into: Float32Array, base: Float32Array, total: Int32Array, divisor: number): boolean {
  const { length } = into;
  for (let at = 0; at < length; at++) into[at] = (base[at] as number) + (total[at] as number) / divisor;
  // Within the first loop, each check would wait for its division.
  let zero = 0;
  for (let at = 0; at < length; at++) zero += (into[at] as number) - (into[at] as number);
  return zero === 0;
}
