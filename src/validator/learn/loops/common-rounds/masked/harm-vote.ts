/**
 * Counts the owners that the last result harms, and hides which they are.
 *
 * Each seat masks a ballot, and first shows only its hash, the *seal*. One collector passes all seals on, and then all ballots.
 *
 * Guarantees
 * - A ballot leaves only once its seat has the seals of all others. Until then, the masks hide every token. So whatever a liar adds to the count
 *   of a seat, it has chosen blindly, also if it is the collector and has made up all seals.
 * - No check depends on the own vote, since that would let a liar ask for it.
 */
import { createHash } from 'node:crypto';
import { untilAborted } from '../../../../../lib/base/index.ts';
import type { Item, Wanted } from '../collectors/collection.ts';
import { ballotOf, countOf } from './ballots.ts';
import { type Partner, TurnError } from './masks.ts';
import { bytesOf, WIDE, wordsOf } from './rings.ts';
import { askFor, MAX_SUMS, type SumsOptions } from './sums.ts';

const NO_TOTALS = createHash('sha256').digest();

export interface HarmVoteOptions extends SumsOptions {
  /** All members, in an order that all share. The first seat of each owner votes for it. */
  readonly seats: readonly Partner[];
  readonly isHarmed: boolean;
}

type Step = 'seal' | 'ballot';

const pending = (): PromiseWithResolvers<Uint8Array> => Promise.withResolvers<Uint8Array>();

/** The vote of one turn. */
export class HarmVote {
  readonly #options: HarmVoteOptions;
  /** Only the collector ever has `seals` and `ballots`. */
  readonly #items = { seal: pending(), seals: pending(), ballot: pending(), ballots: pending() };

  constructor(options: HarmVoteOptions) {
    this.#options = options;
  }

  /** Call it once. @throws TurnError, or the signal's reason */
  async count(): Promise<number> {
    const { self, seats, masks } = this.#options;
    const owners = new Set(seats.map(({ name }) => name)).size;
    const own = ballotOf(await this.#ownVote(), owners);
    masks(MAX_SUMS, NO_TOTALS, WIDE)(own, 0);
    const seals = await this.#exchange('seal', this.#sealOf(self, bytesOf(own)));
    const ballots = await this.#exchange('ballot', bytesOf(own));
    const total = own.slice();
    for (const [at, { author }] of seats.entries()) {
      const ballot = ballots[at] as Uint8Array;
      if (author === self) continue;
      if (!this.#sealOf(author, ballot).equals(seals[at] as Uint8Array))
        throw new TurnError('A ballot on harm was changed after it was sealed.');
      WIDE(total, wordsOf(ballot), 1);
    }
    const count = countOf(total, owners);
    if (count === undefined) throw new TurnError('The ballots on harm do not have one vote for each owner.');
    return count;
  }

  /** Waits until this member has the item. Undefined if it is not for this peer. @throws the signal's reason */
  async answer(peer: string, { offers, item: { kind } }: Wanted, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const { self, view, partners, collectors, isHarmed } = this.#options;
    if (offers !== view || !partners.some(({ author }) => author === peer)) return undefined;
    if (kind === 'harm') return peer === this.#ownSeats[0] ? Uint8Array.of(Number(isHarmed)) : undefined;
    const isOwn = (kind === 'seal' || kind === 'ballot') && peer === collectors[0];
    const isOfAll = (kind === 'seals' || kind === 'ballots') && self === collectors[0];
    return isOwn || isOfAll ? untilAborted(this.#items[kind].promise, signal) : undefined;
  }

  /** An owner is harmed if any of its seats is. Undefined unless this is its first. */
  async #ownVote(): Promise<boolean | undefined> {
    const { self, isHarmed } = this.#options;
    const [first, ...further] = this.#ownSeats;
    if (first !== self) return undefined;
    const told = await Promise.all(further.map((seat) => askFor(this.#options, seat, { kind: 'harm' }, 1)));
    return isHarmed || told.some(([bit]) => bit === 1);
  }

  /** Shows the own item. @returns those of all seats, as the collector tells them */
  async #exchange(kind: Step, own: Uint8Array): Promise<Uint8Array[]> {
    const { self, seats, collectors } = this.#options;
    const [collector = ''] = collectors;
    const ask = (peer: string, item: Item, count: number): Promise<Uint8Array> =>
      askFor(this.#options, peer, item, count * own.length);
    this.#items[kind].resolve(own);
    const all =
      collector === self
        ? Buffer.concat(
            await Promise.all(seats.map(({ author }) => (author === self ? own : ask(author, { kind }, 1)))),
          )
        : await ask(collector, { kind: `${kind}s` }, seats.length);
    this.#items[`${kind}s`].resolve(all);
    return seats.map((_, at) => all.subarray(at * own.length, (at + 1) * own.length));
  }

  #sealOf(author: string, ballot: Uint8Array): Buffer {
    return createHash('sha256')
      .update(`murmuration seal 1\n${this.#options.view}\n${author}\n`)
      .update(ballot)
      .digest();
  }

  get #ownSeats(): readonly string[] {
    const { self, seats } = this.#options;
    const owner = seats.find(({ author }) => author === self)?.name;
    return seats.flatMap(({ author, name }) => (name === owner ? author : []));
  }
}
