/**
 * A quicker way to the sums of a round, in which a member's traffic does not grow with the number of members. See ADR 139.
 *
 * 1. The weights are cut into *stripes*, and each stripe into one *slice* for each member. A member gets its slice from all others, adds
 *    them up, and gives the *sum* to all.
 * 2. Once a member has all sums, it shows the *coin* whose digest is in its offer. All coins together are a seed that nobody knew before.
 * 3. Each member shows a *sketch* of its change, and checks that these add up to the sketch of the result.
 *
 * Among owners, a collector signs each sum together with its terms. Nobody reads those signatures unless the check fails. With few
 * bits, slices and sums travel packed, and are not signed.
 */
import { createHash } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { z } from 'zod';
import type { StoredFile } from '../../../../../lib/disk/index.ts';
import { bodyOfSum, isLie, type RoundLie, type SliceSum } from '../../../../../network/membership/index.ts';
import { ROUND_PART_BYTES } from '../../../../member-protocols.ts';
import type { Group } from '../agreement/group.ts';
import type { Notary } from '../agreement/notes.ts';
import type { Part, Term } from '../rules/parts.ts';
import { amount, digest, sha256 } from '../rules/state.ts';
import { addInto } from '../weights/arithmetic.ts';
import { type FewBits, SUM_ROUNDING } from '../weights/few-bits.ts';
import { type Packing, RUN_BYTES } from '../weights/packing.ts';
import { openFrame } from '../weights/round-files.ts';
import { messageOf, partOf, release, type WeightStore, weightsIn } from '../weights/store.ts';
import { Board } from './board.ts';
import { decodeSketch, encodeSketch, isSumOf, plus, SKETCH_BYTES, type Sketch, sketchOf } from './sketch.ts';

const STRIPE_BYTES = 2 * ROUND_PART_BYTES;
/** So many stripes are under way at once, which fills a link with a long delay. Each has one open request to a peer. */
const STRIPES_AHEAD = 3;
const COIN_BYTES = 32;
const SIGNATURE_BYTES = 64;

const itemSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('slice'), stripe: amount }),
  /** `of` counts the sums of the round. One with a shortened change has two. */
  z.object({ kind: z.literal('sum'), of: amount, stripe: amount }),
  z.object({ kind: z.literal('coin') }),
  z.object({ kind: z.literal('sketch') }),
  /** These two are for masks. See masked/sums.ts. */
  z.object({ kind: z.literal('part'), of: amount, slice: amount }),
  z.object({ kind: z.literal('total'), of: amount, slice: amount }),
  /** See masked/harm-vote.ts. */
  z.object({ kind: z.literal(['harm', 'seal', 'seals', 'ballot', 'ballots']) }),
]);
export type Item = z.output<typeof itemSchema>;

/** `offers` is a digest of the offers that the sender adds up. */
export const wantedSchema = z.object({ round: amount, offers: digest, item: itemSchema });
export type Wanted = z.output<typeof wantedSchema>;

/** Resolves with bytes that the caller owns, or with undefined if the peer will not have the item. */
export type AskCollector = (peer: string, wanted: Wanted, signal: AbortSignal) => Promise<Uint8Array | undefined>;

/** A peer has failed or lied, so each member must add up all weights itself. */
export class CollectionError extends Error {
  override readonly name = 'CollectionError';
}

/** An offer, with the length that its author has told. */
export interface Collector extends Pick<Part, 'name' | 'weights' | 'length'> {
  readonly author: string;
  readonly coin?: string;
  readonly envelope: { readonly signature: Uint8Array };
}

/** In bytes of the weights. */
interface Slice {
  readonly offset: number;
  readonly bytes: number;
}

export interface CollectionOptions {
  readonly store: WeightStore;
  readonly fewBits?: FewBits | undefined;
  readonly group: Pick<Group, 'facts'>;
  readonly notary: Pick<Notary, 'signatureOf' | 'isSigned'>;
  readonly self: string;
  readonly round: number;
  /** The digest of the last result. */
  readonly base: string;
  /** In an order that all share. */
  readonly members: readonly Collector[];
  readonly coin: Uint8Array;
  readonly askCollector: AskCollector;
}

/** The part of one member. Its methods throw CollectionError, or the disk's error. */
export class Collection {
  readonly #options: CollectionOptions;
  readonly #id: string;
  readonly #others: readonly string[];
  readonly #stripes: number;
  readonly #sliceBytes: number;
  /** Has what the offers name. */
  readonly #offered: WeightStore;
  readonly #board = new Board();
  readonly #sums: { readonly digest: string; readonly terms: readonly Term[] }[] = [];

  /** By collector and item. */
  readonly #signatures = new Map<string, Uint8Array>();

  constructor(options: CollectionOptions) {
    const { store, fewBits, self, members } = options;
    this.#options = options;
    this.#id = sha256(Buffer.concat(members.map(({ envelope }) => envelope.signature)));
    this.#others = members.map(({ author }) => author).filter((peer) => peer !== self);
    this.#stripes = Math.ceil(store.bytes / STRIPE_BYTES);
    const unit = fewBits ? RUN_BYTES : 4;
    this.#sliceBytes = unit * Math.ceil(store.bytes / unit / this.#stripes / members.length);
    this.#offered = fewBits?.changes ?? store;
  }

  /** Adds changes to the base. The result must not be used before `verify`. @param terms named by their authors @returns its digest */
  async add(terms: readonly Term[], signal: AbortSignal): Promise<string> {
    const { store, coin } = this.#options;
    const own = this.#member(this.#options.self);
    if (own?.coin !== sha256(coin) || (own.weights !== undefined && !this.#offered.has(own.weights)))
      throw new CollectionError('The offer of this member is missing, or is from before its restart.');
    const sum = await store.put(this.#pieces(this.#sums.length, terms, await this.#ownWeights(), signal));
    this.#sums.push({ digest: sum, terms });
    return sum;
  }

  /** Checks all sums. No further one may follow, since the seed is known then. */
  async verify(signal: AbortSignal): Promise<void> {
    if (this.#sums.length === 0) return;
    const { store, fewBits, base } = this.#options;
    const seed = await this.#drawSeed(signal);
    const sketch = async (weights: string): Promise<Sketch> => {
      using file = store.open(weights);
      signal.throwIfAborted();
      return await sketchOf(file, seed);
    };
    const ofBase = await sketch(base);
    const own = encodeSketch(plus(await sketch(await this.#ownWeights()), -1, ofBase));
    const sketches = this.#exchange({ kind: 'sketch' }, own, SKETCH_BYTES, signal);
    sketches.catch(() => undefined);
    for (const { digest: sum, terms } of this.#sums) {
      const [ofSum, told] = [await sketch(sum), await sketches];
      const sketched = terms.map(({ digest: author, factor }) => ({
        sketch: decodeSketch(told.get(author) ?? own),
        length: this.#member(author)?.length ?? 0,
        factor,
      }));
      if (!isSumOf(ofSum, ofBase, sketched, fewBits && SUM_ROUNDING))
        throw new CollectionError('The sums do not fit the changes of the members.');
    }
  }

  /** A proof against each collector that has signed a false sum of the weights that were offered. Those must be here. */
  async falseSums(): Promise<RoundLie[]> {
    const { store, group, notary, base } = this.#options;
    const lies = new Map<string, RoundLie>();
    for (const [of, { digest: sum, terms }] of this.#sums.entries()) {
      const offered = terms.map(({ digest: author, factor }) => ({
        factor,
        weights: this.#member(author)?.weights ?? '',
      }));
      if (group.facts === undefined || ![sum, ...offered.map(({ weights }) => weights)].every((one) => store.has(one)))
        break;
      using opened = new DisposableStack();
      const [baseFile, sumFile] = [opened.use(store.open(base)), opened.use(store.open(sum))];
      const files = offered.map(({ factor, weights }) => ({ factor, file: opened.use(store.open(weights)) }));
      for (let stripe = 0; stripe < this.#stripes; stripe++) {
        if (stripe > 0) await setImmediate();
        for (const author of this.#others) {
          const signature = this.#signatures.get(`${author} ${nameOf({ kind: 'sum', of, stripe })}`);
          if (signature === undefined || lies.has(author)) continue;
          const { offset, bytes } = this.#sliceOf(author, stripe);
          const read = (file: StoredFile): Uint8Array => partOf(file, offset, bytes);
          const slices = files.map(({ factor, file }) => ({ factor, slice: read(file) }));
          const signed = { base: read(baseFile), terms: slices, result: read(sumFile), signature };
          const lie: RoundLie = { v: 1, reason: 'FalseSum', seat: { ...group.facts, author }, sum: signed };
          const isOdd = Buffer.compare(sumOf(signed), signed.result) !== 0;
          if (isOdd && notary.isSigned({ author, body: bodyOfSum(signed), signature }) && isLie(lie))
            lies.set(author, lie);
        }
      }
    }
    return [...lies.values()];
  }

  /** Lets the requests of peers fail for what is not there yet. */
  close(): void {
    this.#board.close();
  }

  /** Undefined if this member will not have the item. */
  async answer(peer: string, { offers, item }: Wanted, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const { fewBits, self } = this.#options;
    if (offers !== this.#id || !this.#others.includes(peer)) return undefined;
    if (item.kind !== 'slice') return this.#board.take(nameOf(item), peer, signal);
    const weights = this.#member(self)?.weights;
    if (weights === undefined || !this.#offered.has(weights)) return undefined;
    using file = this.#offered.open(weights);
    const { offset, bytes } = this.#sliceOf(peer, item.stripe);
    if (bytes === 0) return undefined;
    const packing = fewBits?.ofChanges;
    return messageOf(partOf(file, packing?.bytesOf(0, offset) ?? offset, packing?.bytesOf(offset, bytes) ?? bytes));
  }

  async #ownWeights(): Promise<string> {
    const { fewBits, self, base } = this.#options;
    const offered = this.#member(self)?.weights;
    return offered === undefined ? base : (fewBits?.unpack(offered, base) ?? offered);
  }

  async *#pieces(of: number, terms: readonly Term[], own: string, signal: AbortSignal): AsyncIterable<Uint8Array> {
    const { store, fewBits, group, notary, self, base, members } = this.#options;
    using baseFile = store.open(base);
    using ownFile = store.open(own);
    const ended = new AbortController();
    const end = AbortSignal.any([signal, ended.signal]);
    const trailer = group.facts === undefined || fewBits ? 0 : SIGNATURE_BYTES;
    const unpacked = (packing: Packing, { offset, bytes }: Slice, packed: Uint8Array): Uint8Array => {
      // The files are closed once the sum has failed.
      end.throwIfAborted();
      return packing.unpack(offset, partOf(baseFile, offset, bytes), packed);
    };
    const ask = async (peer: string, item: Item, slice: Slice, packing?: Packing, more = 0): Promise<Uint8Array> => {
      if (slice.bytes === 0) return new Uint8Array();
      if (packing === undefined) return this.#ask(peer, item, slice.bytes + more, end);
      return unpacked(packing, slice, await this.#ask(peer, item, packing.bytesOf(slice.offset, slice.bytes), end));
    };
    const sumFrom = async (author: string, item: Item & { kind: 'sum' }): Promise<Uint8Array> => {
      const slice = this.#sliceOf(author, item.stripe);
      const reply = await ask(author, item, slice, fewBits?.ofSums, trailer);
      if (reply.length > slice.bytes)
        this.#signatures.set(`${author} ${nameOf(item)}`, Uint8Array.from(reply.subarray(slice.bytes)));
      return reply;
    };
    const stripeAt = async (stripe: number): Promise<readonly Uint8Array[]> => {
      const mine = this.#sliceOf(self, stripe);
      const { offset, bytes } = mine;
      const slices = await Promise.all(
        terms.map(({ digest: author }) =>
          author === self ? undefined : ask(author, { kind: 'slice', stripe }, mine, fewBits?.ofChanges),
        ),
      );
      end.throwIfAborted();
      const given = {
        base: partOf(baseFile, offset, bytes),
        terms: terms.map(({ factor }, at) => ({ factor, slice: slices[at] ?? partOf(ownFile, offset, bytes) })),
      };
      const reply = new Uint8Array(bytes && bytes + trailer);
      const result = sumOf(given, reply.subarray(0, bytes));
      if (reply.length > bytes) reply.set(notary.signatureOf(bodyOfSum({ ...given, result })), bytes);
      const packed = fewBits?.packSum(base, offset, given.base, result);
      const sum = fewBits && packed ? unpacked(fewBits.ofSums, mine, packed) : reply;
      for (const slice of [given.base, ...given.terms.map((term) => term.slice)]) release(slice);
      const item = { kind: 'sum', of, stripe } as const;
      if (bytes > 0) this.#board.post(nameOf(item), packed ?? reply, this.#others);
      return Promise.all(members.map(({ author }) => (author === self ? sum : sumFrom(author, item))));
    };
    const underWay: Promise<readonly Uint8Array[]>[] = [];
    try {
      for (let next = 0; next < this.#stripes || underWay.length > 0; ) {
        while (next < this.#stripes && underWay.length < STRIPES_AHEAD) {
          underWay.push(stripeAt(next++));
          // Its error is thrown when its turn comes.
          underWay.at(-1)?.catch(() => undefined);
        }
        for (const [at, sum] of ((await underWay.shift()) ?? []).entries()) {
          yield sum.subarray(0, Math.max(0, sum.length - trailer));
          if (members[at]?.author !== self) release(sum);
        }
      }
    } finally {
      ended.abort('ended');
    }
  }

  async #drawSeed(signal: AbortSignal): Promise<Uint8Array> {
    const { members, coin } = this.#options;
    const coins = await this.#exchange({ kind: 'coin' }, coin, COIN_BYTES, signal);
    const seed = createHash('sha256');
    for (const { author, name, coin: promised } of members) {
      const shown = coins.get(author) ?? coin;
      if (sha256(shown) !== promised) throw new CollectionError(`${name} has shown another coin than it has offered.`);
      seed.update(shown);
    }
    return seed.digest();
  }

  /** Shows an item to the others. @returns theirs */
  async #exchange(item: Item, own: Uint8Array, bytes: number, signal: AbortSignal): Promise<Map<string, Uint8Array>> {
    this.#board.post(nameOf(item), own, this.#others);
    const asked = this.#others.map(async (peer) => [peer, await this.#ask(peer, item, bytes, signal)] as const);
    return new Map(await Promise.all(asked));
  }

  async #ask(peer: string, item: Item, bytes: number, signal: AbortSignal): Promise<Uint8Array> {
    const { askCollector, round } = this.#options;
    const answer = await askCollector(peer, { round, offers: this.#id, item }, signal).catch(() => undefined);
    const whole = answer && item.kind === 'slice' ? weightsIn(answer, bytes) : answer;
    if (whole?.length === bytes) return whole;
    throw new CollectionError(`${this.#member(peer)?.name} has not sent its ${item.kind}.`);
  }

  #sliceOf(peer: string, stripe: number): Slice {
    const { store, members } = this.#options;
    const index = stripe * members.length + members.findIndex(({ author }) => author === peer);
    const offset = Math.min(store.bytes, index * this.#sliceBytes);
    return { offset, bytes: Math.min(this.#sliceBytes, store.bytes - offset) };
  }

  #member(peer: string): Collector | undefined {
    return this.#options.members.find(({ author }) => author === peer);
  }
}

function sumOf({ base, terms }: Omit<SliceSum, 'result'>, into = new Uint8Array(base.length)): Uint8Array {
  const changes = terms.map(({ factor, slice }) => ({ factor, file: openFrame(slice), offset: 0 }));
  return addInto(into, { file: openFrame(base), offset: 0 }, changes);
}

const nameOf = (item: Item): string => (item.kind === 'sum' ? `sum ${item.of} ${item.stripe}` : item.kind);
