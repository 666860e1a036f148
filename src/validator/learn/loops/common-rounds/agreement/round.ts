import { untilAborted } from '../../../../../lib/base/index.ts';
import { type AskCollector, Collection, CollectionError, type Wanted } from '../collectors/collection.ts';
import { digestsOf, idOf, type State } from '../rules/state.ts';
import { obtain } from '../weights/downloads.ts';
import type { Lie } from './double-notes.ts';
import { haveQuorum } from './group.ts';
import type { Newcomer } from './newcomer.ts';
import type { Note, Proof, Signed } from './notes.ts';
import { type Delivered, type Offer, Offers, type OffersOptions } from './offers.ts';
import { Spawned, type SpawnedOptions } from './spawned.ts';
import { type Promises, Voting } from './voting.ts';

const TURN_MS = 2000;
/** A turn has further time for adding up the weights of all voters. */
const ADDED_BYTES_PER_MS = 50_000;

export interface RoundOptions extends Omit<OffersOptions, 'spawn'>, SpawnedOptions {
  /** A secret of this process and this round. See collection.ts. */
  readonly coin: Uint8Array;
  readonly askCollector: AskCollector;
  /** How long collectors may take. */
  readonly overdueMs: number;
  readonly onCollectorsFailed: (why: string) => void;
  /** Gets the proof that a seat has lied. */
  readonly onLie: (lie: Lie) => void;
  /** See Presence.awaits. */
  readonly awaits: (peer: string, since: number) => boolean;
}

/** One round as a voter sees it: it waits for the offers, checks the state of each turn, and says what to sign next. */
export class Round {
  readonly number: number;
  readonly offers: Offers;
  readonly voting: Voting;
  readonly #options: RoundOptions;
  readonly #spawned: Spawned;
  /** Since when the offers of a quorum are here. */
  #quorumAt: number | undefined;
  /** The offers that were here when the wait ended. No proposal may leave out their authors. */
  #gathered: readonly Delivered[] | undefined;
  #check: { readonly turn: number; cancel?: () => void; state?: State | undefined } | undefined;
  /** Resolves with undefined if this member will be no collector. */
  readonly #collection = Promise.withResolvers<Collection | undefined>();
  #collectingSince: number | undefined;
  /** Collectors that have failed, until their sums are compared with the weights of all. */
  #suspected: Collection | undefined;
  /** The locks in wishes, by their turns. Undefined until their weights are here, or a liar could make all propose what nobody has. */
  readonly #locks = new Map<number, Proof | undefined>();

  constructor(options: RoundOptions, promises?: Promises) {
    const { group, self, last, store } = options;
    const turnMs = TURN_MS + (store.bytes * group.voters.length) / ADDED_BYTES_PER_MS;
    this.#options = options;
    this.#spawned = new Spawned(options);
    this.number = last?.round ?? 0;
    this.offers = new Offers({ ...options, spawn: (work) => this.spawn(work) });
    this.voting = new Voting({ group, self, round: this.number, turnMs }, promises);
  }

  get notes(): readonly Signed[] {
    return [...this.offers.notes, ...this.voting.notes];
  }

  /** The voters whose offers, or else whose votes, are missing. */
  get missing(): readonly string[] {
    const voters = this.#options.group.voters.map(({ peerId }) => peerId);
    if (this.#gathered === undefined) return voters.filter((peer) => this.offers.of(peer) === undefined);
    const without = (kind: 'prepare' | 'commit') => voters.filter((peer) => !this.voting.voteOf(peer, kind));
    return without(this.voting.promises.lock === undefined ? 'prepare' : 'commit');
  }

  /** @returns whether the note is new, and is kept */
  add(note: Exclude<Signed, { kind: 'presence' }>): boolean {
    if (note.round !== this.number || note.kind === 'masked') return false;
    if (note.kind !== 'wish' && note.after !== this.offers.after) return false;
    if (note.kind === 'offer') {
      // Otherwise a liar could name another turn in each offer.
      if ((note.turn ?? 0) > this.voting.promises.wish) return false;
      if (this.#gathered === undefined && this.offers.needsFetching(note)) this.#fetchAll();
      return this.offers.add(note);
    }
    if (!this.#options.notary.provesLock(note, this.offers.after) || !this.voting.add(note)) return false;
    if (note.kind === 'wish' && note.lock !== undefined) this.#learnOf(note.lock, note.author);
    return true;
  }

  /** The next own note, if there is one. */
  next(now: number, newcomer: Newcomer | undefined): Note | undefined {
    const { voting, number: round } = this;
    const { turn } = voting.promises;
    if (turn > 0) this.#fetchAll();
    if (now - (this.#collectingSince ?? now) >= this.#options.overdueMs) this.#fetchAll('They have taken too long.');
    this.#gather(now);
    this.#makeWay();
    const state = this.#checked(turn, now);
    // The time of a turn is not for transfers.
    const hasOffers = this.#gathered !== undefined && this.#collectingSince === undefined;
    const owesProposal = voting.owesProposal(now) && newcomer?.isFresh(round, turn, now) !== false;
    const { after } = this.offers;
    const proposal = { kind: 'proposal', round, turn, ...(after && { after }) } as const;
    const lock = owesProposal ? this.#latestLockBefore(turn) : undefined;
    if (lock !== undefined) return { ...proposal, offers: [], lock };
    if (owesProposal && hasOffers) {
      const offers = this.offers.delivered.map(({ envelope: { attached: _, ...signed } }) => signed);
      return { ...proposal, offers };
    }
    const agrees = (peer: string): boolean => voting.voteOf(peer, 'prepare') === (state && idOf(state));
    return voting.next({
      now,
      hasOffers,
      checked: newcomer?.mayPrepare(round, turn, now, agrees) === false ? undefined : state,
    });
  }

  /** Answers another collector, also after the end of the round. Undefined if this member will not have the item. */
  async answer(peer: string, wanted: Wanted, signal: AbortSignal): Promise<Uint8Array | undefined> {
    return (await untilAborted(this.#collection.promise, signal))?.answer(peer, wanted, signal);
  }

  /** See OffersOptions. */
  spawn(work: (signal: AbortSignal) => Promise<void>): () => void {
    return this.#spawned.add(work);
  }

  /** Ends the work in the background. Never rejects. */
  async close(): Promise<void> {
    this.#collection.resolve(undefined);
    await this.#spawned.close();
  }

  #learnOf(lock: Proof, source: string): void {
    if (this.#locks.has(lock.turn)) return;
    this.#locks.set(lock.turn, undefined);
    this.spawn(async (signal) => {
      await this.#obtainWeights(lock, source, signal);
      this.#locks.set(lock.turn, lock);
    });
  }

  async #obtainWeights({ state }: Proof, source: string, signal: AbortSignal): Promise<void> {
    for (const digest of digestsOf(state)) await obtain(digest, source, this.#options, signal);
  }

  #latestLockBefore(turn: number): Proof | undefined {
    const known = [this.voting.promises.lock, ...this.#locks.values()].flatMap((lock) => lock ?? []);
    return known.filter((lock) => lock.turn < turn).sort((a, b) => b.turn - a.turn)[0];
  }

  /** Gives up collectors, and waits anew for the offers, now with their weights. @param why if collectors have failed */
  #fetchAll(why?: string): void {
    if (!this.offers.areDeferred) return;
    if (why !== undefined) this.#options.onCollectorsFailed(why);
    this.#check?.cancel?.();
    this.#collection.resolve(undefined);
    [this.#gathered, this.#quorumAt, this.#check, this.#collectingSince] = [undefined, undefined, undefined, undefined];
    this.offers.fetchAll();
  }

  /** Undefined if the collectors have failed. */
  async #collect(members: readonly Delivered[], base: string, signal: AbortSignal): Promise<State | undefined> {
    const collection = new Collection({ ...this.#options, round: this.number, base, members });
    this.#collection.resolve(collection);
    // Nobody has checked the digests, so a liar could name that of another member.
    const byAuthor = members.map((one) => (one.weights === undefined ? one : { ...one, weights: one.author }));
    try {
      const state = await this.offers.resultOf(byAuthor, (terms) => collection.add(terms, signal));
      await collection.verify(signal);
      this.#collectingSince = undefined;
      return state;
    } catch (error) {
      if (signal.aborted || !(error instanceof CollectionError)) throw error;
      this.#suspected = collection;
      this.#fetchAll(error.message);
      return undefined;
    } finally {
      collection.close();
    }
  }

  /** A seat that has restarted can offer only in a fresh turn. Nothing is lost by beginning that while it is waited for. */
  #makeWay(): void {
    const { voting } = this;
    if (this.#options.group.facts === undefined || this.#gathered !== undefined) return;
    if (this.missing.some((peer) => voting.wishOf(peer) > voting.promises.turn)) voting.giveUp();
  }

  async #examineCollectors(): Promise<void> {
    const suspected = this.#suspected;
    this.#suspected = undefined;
    for (const lie of (await suspected?.falseSums()) ?? []) this.#options.onLie(lie);
  }

  #gather(now: number): void {
    const { group, awaits } = this.#options;
    if (this.#gathered !== undefined || !haveQuorum(group, (peer) => this.offers.of(peer) !== undefined)) return;
    this.#quorumAt ??= now;
    const since = this.#quorumAt;
    if (!this.missing.some((peer) => awaits(peer, since))) this.#gathered = this.offers.delivered;
  }

  /** Begins to check the state of a turn as soon as it can. */
  #checked(turn: number, now: number): State | undefined {
    if (this.#check?.turn === turn) return this.#check.state;
    const { proposal } = this.voting;
    const gathered = this.#gathered;
    if ((turn > 0 && proposal === undefined) || (gathered ?? proposal?.lock) === undefined) return undefined;
    this.#check?.cancel?.();
    this.#check = { turn };
    const check = this.#check;
    const base = this.offers.areDeferred ? this.#options.last?.result.digest : undefined;
    if (base !== undefined) this.#collectingSince = now;
    check.cancel = this.spawn(async (signal) => {
      if (this.#suspected !== undefined) await this.#examineCollectors();
      if (proposal !== undefined) check.state = await this.#stateOf(proposal, signal);
      else if (base !== undefined) check.state = await this.#collect(gathered ?? [], base, signal);
      else check.state = await this.offers.resultOf(gathered ?? []);
    });
    return undefined;
  }

  /** Undefined for a proposal that is not valid. */
  async #stateOf({ author, lock, offers }: Signed<'proposal'>, signal: AbortSignal): Promise<State | undefined> {
    const { notary, group } = this.#options;
    if (lock !== undefined) {
      // Honest voters have computed it, since a quorum has prepared it.
      await this.#obtainWeights(lock, author, signal);
      return lock.state;
    }
    const named = group.voters
      .flatMap(({ peerId }) => offers.find((one) => one.author === peerId) ?? [])
      .map((envelope) => notary.open(envelope))
      .filter((note): note is Offer => note?.kind === 'offer' && this.offers.fits(note));
    // They are fetched even if some are missing, so that the own proposal can have those of both.
    const delivered = await Promise.all(named.map((offer) => this.offers.fetch(offer, author, signal)));
    const isComplete = this.#gathered?.every((offer) => named.some((one) => one.author === offer.author));
    return isComplete ? this.offers.resultOf(delivered) : undefined;
  }
}
