/** `learning.compression.bits` of 8 or 4 in common rounds: offers name packed changes in place of weights. See ADR 161. */
import { addChanges, distanceOf } from './arithmetic.ts';
import { type FewBitCount, Packing } from './packing.ts';
import { offsetsOf, partBytesAt, partOf, type WeightStore } from './store.ts';
import type { Shapes } from './tensors.ts';

/** With fewer, a collector could hide much in what passes as rounding. */
const SUM_BITS = 8;
/**
 * The most that rounding a sum changes, as a share of its length. In the worst run of 64 weights, one has 127 steps, and each other one is
 * off by a step. The error is then √63 / 127 of the run.
 */
export const SUM_ROUNDING = 1 / 16;

/** The last own change. All are digests. */
interface Sent {
  readonly base: string;
  readonly packed: string;
  /** The weights before and after rounding. Their difference is added to the next change. */
  readonly wanted: string;
  readonly rounded: string;
}

/** Its methods throw the disk's error. */
export class FewBits {
  /** The packed changes of this round and the last. */
  readonly changes: WeightStore;
  readonly ofChanges: Packing;
  readonly ofSums: Packing;
  readonly #weights: WeightStore;
  #sent: Sent | undefined;

  constructor(weights: WeightStore, shapes: Shapes, bits: FewBitCount) {
    this.#weights = weights;
    this.ofChanges = new Packing(shapes, bits);
    this.ofSums = new Packing(shapes, SUM_BITS);
    this.changes = weights.ofSize(this.ofChanges.bytesOf(0, weights.bytes));
  }

  /** The weights that the next change needs. */
  get carried(): readonly string[] {
    return this.#sent === undefined ? [] : [this.#sent.wanted, this.#sent.rounded];
  }

  /** Packs the own change, with the rounding error of the last. @returns its digest */
  async pack(trained: string, base: string): Promise<string> {
    const wanted = await this.#withError(trained, base);
    const packed = await this.changes.put(
      this.#parts(base, wanted, (offset, from, to) => this.ofChanges.pack(offset, from, to)),
    );
    this.#sent = { base, packed, wanted, rounded: await this.unpack(packed, base) };
    return packed;
  }

  /** Stores the weights that a packed change gives. @returns their digest */
  async unpack(packed: string, base: string): Promise<string> {
    const [store, sent, { ofChanges }] = [this.#weights, this.#sent, this];
    if (sent?.packed === packed && sent.base === base && store.has(sent.rounded)) return sent.rounded;
    using change = this.changes.open(packed);
    using start = store.open(base);
    async function* pieces(): AsyncIterable<Uint8Array> {
      for await (const offset of offsetsOf(store.bytes)) {
        const bytes = ofChanges.bytesOf(offset, partBytesAt(offset, store.bytes));
        yield ofChanges.unpack(offset, partOf(start, offset), partOf(change, ofChanges.bytesOf(0, offset), bytes));
      }
    }
    return await store.put(pieces());
  }

  /** A slice of a sum, as a collector sends it. Collectors change, so none could carry its error. It is 0 in the mean instead. */
  packSum(base: string, offset: number, from: Uint8Array, sum: Uint8Array): Uint8Array {
    return this.ofSums.pack(offset, from, sum, Number.parseInt(base.slice(0, 8), 16));
  }

  /** What collectors would have made of a sum. @returns the digest */
  roundSum(sum: string, base: string): Promise<string> {
    return this.#weights.put(
      this.#parts(base, sum, (offset, from, to) =>
        this.ofSums.unpack(offset, from, this.packSum(base, offset, from, to)),
      ),
    );
  }

  /** An error that is longer than the change is dropped. It is from a round that went wrong, and would spoil many more. */
  async #withError(trained: string, base: string): Promise<string> {
    const [store, sent] = [this.#weights, this.#sent];
    if (sent === undefined || !this.carried.every((digest) => store.has(digest))) return trained;
    const isUsual = (await distanceOf(store, sent.wanted, sent.rounded)) <= (await distanceOf(store, trained, base));
    const terms = [sent.wanted, trained].map((digest) => ({ digest, factor: 1 }));
    return isUsual ? addChanges(store, sent.rounded, terms) : trained;
  }

  async *#parts(
    base: string,
    other: string,
    convert: (offset: number, from: Uint8Array, to: Uint8Array) => Uint8Array,
  ): AsyncIterable<Uint8Array> {
    using from = this.#weights.open(base);
    using to = this.#weights.open(other);
    for await (const offset of offsetsOf(from.bytes)) yield convert(offset, partOf(from, offset), partOf(to, offset));
  }
}
