/**
 * Adds vectors of integers under masks. It knows nothing of weights.
 *
 * A vector is cut into *slices*, which the collectors take in turn. A collector asks all members for their masked *part* of a slice, and all
 * ask it for the *total*. So members need a connection only to the collectors.
 *
 * Guarantees
 * - Nothing of the own vector leaves without its masks, and a part that is asked for again has the same bytes.
 * - A total has the parts of all members.
 */
import { createHash } from 'node:crypto';
import { backoffMs, untilAborted } from '../../../../../lib/base/index.ts';
import { ROUND_PART_BYTES } from '../../../../member-protocols.ts';
import type { World } from '../../../../world.ts';
import type { AskCollector, Item, Wanted } from '../collectors/collection.ts';
import { release } from '../weights/store.ts';
import { type Mask, type Masks, type Partner, TurnError } from './masks.ts';
import { bytesOf, type Ring, WIDE_BYTES, wordsOf } from './rings.ts';

/** A turn has a small sum, and then a large one. */
export const MAX_SUMS = 2;
/** The parts of one slice have at most this size together, so that a collector on a slow link gets them in time. */
const STRIPE_BYTES = 2 * ROUND_PART_BYTES;
/** Smaller slices would only cost messages. */
const MIN_SLICE_BYTES = 64 * 1024;
/** So many slices of each collector are under way at once, which fills a link with a long delay. */
const SLICES_AHEAD = 3;
const FIRST_RETRY_MS = 50;
const MAX_RETRY_MS = 2000;

export interface Vector {
  readonly bytes: number;
  readonly ring: Ring;
  /** New memory with the words from this byte on. They must be the same in each call. */
  sliceAt(offset: number, bytes: number): Int32Array;
}

export interface SumsOptions extends Pick<World, 'sleep' | 'monotonic'> {
  readonly self: string;
  readonly round: number;
  /** The digest of the notes of the turn, in hex. */
  readonly view: string;
  /** All other members. */
  readonly partners: readonly Partner[];
  /** Peer ids, in an order that all share. */
  readonly collectors: readonly string[];
  readonly masks: Masks;
  readonly askCollector: AskCollector;
  /** How long one item is asked for. */
  readonly absentMs: number;
  /** Ends with the turn. */
  readonly signal: AbortSignal;
}

/** A broken connection need not cost the turn, since the answer is the same each time. @throws TurnError, or the signal's reason */
export async function askFor(options: SumsOptions, peer: string, item: Item, bytes: number): Promise<Uint8Array> {
  const { askCollector, round, view, partners, absentMs, sleep, monotonic, signal } = options;
  for (let attempt = 0, began = monotonic(); monotonic() - began < absentMs; attempt++) {
    const answer = await askCollector(peer, { round, offers: view, item }, signal).catch(() => undefined);
    signal.throwIfAborted();
    if (answer?.length === bytes) return answer;
    await sleep(backoffMs(attempt, FIRST_RETRY_MS, MAX_RETRY_MS), signal);
  }
  const what = 'of' in item ? `its ${item.kind} of a sum` : 'its part of the vote on harm';
  throw new TurnError(`${partners.find(({ author }) => author === peer)?.name} has not sent ${what}.`);
}

/** The sums of one turn. */
export class Sums {
  readonly #options: SumsOptions;
  readonly #sums = Array.from({ length: MAX_SUMS }, () => Promise.withResolvers<Sum>());
  readonly #earlier = createHash('sha256');
  #count = 0;

  constructor(options: SumsOptions) {
    this.#options = options;
  }

  /** Yields the totals of all slices in their order. They must not be changed. @throws TurnError, or the signal's reason */
  async *add(vector: Vector): AsyncIterable<Int32Array> {
    const of = this.#count++;
    const mask = this.#options.masks(of, this.#earlier.copy().digest(), vector.ring);
    const sum = new Sum(this.#options, of, vector, mask);
    this.#sums[of]?.resolve(sum);
    for await (const total of sum.totals()) {
      if (this.#count < MAX_SUMS) this.#earlier.update(total);
      yield total;
    }
  }

  /** Waits until this member has begun that sum. Undefined if the item is not for this peer. @throws TurnError, or a signal's reason */
  async answer(peer: string, { offers, item }: Wanted, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const { view, partners } = this.#options;
    if (offers !== view || !partners.some(({ author }) => author === peer)) return undefined;
    if (item.kind !== 'part' && item.kind !== 'total') return undefined;
    const sum = await untilAborted(Promise.resolve(this.#sums[item.of]?.promise), signal);
    const words = item.kind === 'part' ? sum?.partFor(peer, item.slice) : sum?.totalFor(peer, item.slice);
    return words && bytesOf(await untilAborted(Promise.resolve(words), signal));
  }
}

class Sum {
  readonly #options: SumsOptions;
  readonly #of: number;
  readonly #vector: Vector;
  readonly #mask: Mask;
  readonly #sliceBytes: number;
  readonly #slices: number;
  readonly #ahead: number;
  /** Of the own slices that some member may still need. */
  readonly #totals = new Map<number, Promise<Int32Array>>();
  /** The last own slice that each member has asked for. */
  readonly #asked: Map<string, number>;

  constructor(options: SumsOptions, of: number, vector: Vector, mask: Mask) {
    const { self, partners, collectors } = options;
    const even = WIDE_BYTES * Math.ceil(Math.min(STRIPE_BYTES, vector.bytes) / (partners.length + 1) / WIDE_BYTES);
    [this.#options, this.#of, this.#vector, this.#mask] = [options, of, vector, mask];
    this.#sliceBytes = Math.max(MIN_SLICE_BYTES, even);
    this.#slices = Math.ceil(vector.bytes / this.#sliceBytes);
    this.#ahead = SLICES_AHEAD * collectors.length;
    this.#asked = new Map([self, ...partners.map(({ author }) => author)].map((peer) => [peer, 0]));
  }

  async *totals(): AsyncIterable<Int32Array> {
    const { self } = this.#options;
    const underWay: Promise<Int32Array>[] = [];
    for (let slice = 0; slice < this.#slices; slice++) {
      for (let next = slice + underWay.length; next < Math.min(this.#slices, slice + this.#ahead); next++) {
        const total =
          this.totalFor(self, next) ?? this.#ask(this.#collectorOf(next) ?? '', 'total', next).then(wordsOf);
        // Its error is thrown when its turn comes.
        total.catch(() => undefined);
        underWay.push(total);
      }
      yield await (underWay.shift() as Promise<Int32Array>);
    }
  }

  /** Undefined unless the peer is the collector of the slice. */
  partFor(peer: string, slice: number): Int32Array | undefined {
    return this.#collectorOf(slice) === peer ? this.#partOf(slice) : undefined;
  }

  /** Undefined unless this member is the collector of the slice. */
  totalFor(peer: string, slice: number): Promise<Int32Array> | undefined {
    if (this.#collectorOf(slice) !== this.#options.self) return undefined;
    this.#asked.set(peer, Math.max(slice, this.#asked.get(peer) ?? 0));
    const done = Math.min(...this.#asked.values()) - this.#ahead;
    for (const earlier of this.#totals.keys()) if (earlier <= done) this.#totals.delete(earlier);
    const total = this.#totals.get(slice) ?? this.#collect(slice);
    total.catch(() => undefined);
    this.#totals.set(slice, total);
    return total;
  }

  async #collect(slice: number): Promise<Int32Array> {
    const parts = await Promise.all(this.#options.partners.map(({ author }) => this.#ask(author, 'part', slice)));
    const total = this.#partOf(slice);
    for (const part of parts) {
      this.#vector.ring(total, wordsOf(part), 1);
      release(part);
    }
    return total;
  }

  #partOf(slice: number): Int32Array {
    this.#options.signal.throwIfAborted();
    const offset = slice * this.#sliceBytes;
    const words = this.#vector.sliceAt(offset, this.#bytesOf(slice));
    this.#mask(words, offset);
    return words;
  }

  #ask(peer: string, kind: 'part' | 'total', slice: number): Promise<Uint8Array> {
    return askFor(this.#options, peer, { kind, of: this.#of, slice }, this.#bytesOf(slice));
  }

  #collectorOf(slice: number): string | undefined {
    const { collectors } = this.#options;
    return slice < this.#slices ? collectors[slice % collectors.length] : undefined;
  }

  #bytesOf(slice: number): number {
    return Math.min(this.#sliceBytes, this.#vector.bytes - slice * this.#sliceBytes);
  }
}
