/**
 * One round of `learning.secureSum` as a seat sees it. docs/reference/secure-sum.md specifies the protocol.
 *
 * It votes as plain rounds do, but needs all seats, or with `learning.skipAbsentOwners` those of all owners that are not away.
 * No time ends a turn. A turn ends when a sum fails, or when a seat has lost its key.
 * Each further turn needs new work of all: with the old work of some, two sums would show the change of the others.
 */
import { randomBytes } from 'node:crypto';
import { backoffMs } from '../../../../../lib/base/index.ts';
import type { World } from '../../../../world.ts';
import { isFollower, wholeMembers } from '../agreement/group.ts';
import type { Note, Signed, Told } from '../agreement/notes.ts';
import type { Offers } from '../agreement/offers.ts';
import { Spawned } from '../agreement/spawned.ts';
import { type Promises, Voting } from '../agreement/voting.ts';
import type { Wanted } from '../collectors/collection.ts';
import type { Contribution } from '../rules/parts.ts';
import { idOf, type State } from '../rules/state.ts';
import { LossNoise } from './loss-noise.ts';
import { Turn, type TurnOptions } from './turn.ts';

/** After so many failed turns of a round, the next ones wait, since each costs training and gives a liar another sum. */
const FREE_FAILURES = 2;
const FIRST_PAUSE_MS = 1000;
const MAX_PAUSE_MS = 60_000;
const MAX_WARNINGS = 32;

export interface MaskedRoundOptions extends Omit<TurnOptions, 'onFailed' | 'lossNoise'>, Pick<World, 'now'> {
  /** Random, and new for each start. */
  readonly nonce: string;
  /** MaskedRound.rows of the earlier process. */
  readonly rows: number | undefined;
  /** MaskedRound.isSure of the earlier process. */
  readonly isSure: boolean;
}

/** What a seat keeps from round to round, in memory. */
interface Memory {
  failures: number;
  rows: number | undefined;
  /** Whether this process has reached the end of a turn together with all others. */
  hasJoined: boolean;
  /** The first round for which it can have forgotten no vote. */
  sureFrom: number;
  readonly warned: Set<string>;
  readonly lossNoise: LossNoise;
}

export class MaskedRound {
  readonly number: number;
  readonly voting: Voting;
  readonly #options: MaskedRoundOptions;
  readonly #memory: Memory;
  readonly #spawned: Spawned;
  /** Undefined between two turns. */
  #turn: Turn | undefined;
  #failures = 0;
  #opensAt = 0;

  /** @param before the last round of this process */
  constructor(options: MaskedRoundOptions, promises: Promises | undefined, before: MaskedRound | undefined) {
    const { group, self, last, rows, isSure } = options;
    const sureFrom = isSure || group.leastOwners === undefined ? 0 : Number.POSITIVE_INFINITY;
    this.#options = options;
    this.#memory =
      before === undefined
        ? {
            failures: 0,
            rows,
            hasJoined: false,
            sureFrom,
            warned: new Set(),
            lossNoise: new LossNoise(randomBytes(32)),
          }
        : before.#memory;
    this.#spawned = new Spawned(options);
    this.number = last?.round ?? 0;
    this.voting = new Voting({ group, self, round: this.number, turnMs: Number.POSITIVE_INFINITY }, promises);
    // The earlier process may have had a key of this turn. It has lost its optimizer, also if this round is decided without a new turn.
    if (!this.#memory.hasJoined && (last ?? promises) !== undefined) this.voting.giveUp();
    this.#follow();
  }

  /** Names the work that is wanted. It changes when a turn has failed, and is undefined until the next has begun. */
  get attempt(): string | undefined {
    return this.#turn && `${this.#options.nonce} ${this.#memory.failures}`;
  }

  /** Of the last training. They weigh the own losses in a round without training. */
  get rows(): number | undefined {
    return this.#memory.rows;
  }

  /**
   * False in a new group or with a new volume, up to the end of a round in which this seat has summed with all owners. Until then it lets none be
   * left out. That one may have the only lock for a vote that this seat has forgotten, and no noise protects first weights.
   */
  get isSure(): boolean {
    return this.number >= this.#memory.sureFrom;
  }

  /** The voters without which this turn goes on. */
  get skipped(): readonly string[] {
    return this.#turn?.skipped ?? [];
  }

  /** A state that all have prepared, or the chosen start. A seat that lacks its weights may reach only this one, which need not have settled them. */
  get passedOn(): State | undefined {
    const checked = this.#turn?.checked;
    return checked?.lockTurn !== undefined || this.number === 0 ? checked?.state : undefined;
  }

  /** Those of the own followers. */
  get offers(): Offers | undefined {
    return this.#turn?.offers;
  }

  get notes(): readonly Signed[] {
    return [...(this.#turn?.notes ?? []), ...this.voting.notes];
  }

  /** The voters whose wishes, notes or votes are missing. None while the sums are under way. */
  get missing(): readonly string[] {
    const [turn, { voting, skipped }] = [this.#turn, this];
    if (turn !== undefined && turn.checked === undefined) return turn.missing;
    const kind = voting.promises.lock?.turn === turn?.number ? 'commit' : 'prepare';
    const hasSaid = (peer: string): boolean =>
      turn === undefined ? voting.wishOf(peer) >= voting.promises.wish : voting.voteOf(peer, kind) !== undefined;
    return this.#options.group.voters.flatMap(({ peerId }) =>
      hasSaid(peerId) || skipped.includes(peerId) ? [] : peerId,
    );
  }

  /** @param own it must have been made for the present attempt */
  bring(own: Contribution, told: Told): void {
    this.#turn?.bring(own, told, ({ weights, rows }) => {
      if (weights !== undefined) this.#memory.rows = rows;
      return this.#memory.rows;
    });
  }

  /** @returns whether the note is new, and is kept */
  add(note: Exclude<Signed, { kind: 'presence' }>): boolean {
    const { group, self, notary, last, now } = this.#options;
    if (note.round !== this.number || note.kind === 'proposal') return false;
    if (note.kind === 'offer')
      return last !== undefined && isFollower(group, note.author) && this.#turn?.offers.add(note) === true;
    if (!notary.provesLock(note, last && idOf(last))) return false;
    if (note.kind !== 'wish' && note.after !== (last && idOf(last))) return false;
    if (note.kind === 'masked') return this.#turn?.add(note) === true;
    // All follow a single wish. One for the highest number would leave no further turn, so the limit rises with the time.
    if (note.kind === 'wish' && note.author !== self && note.turn > now()) return false;
    const isNew = this.voting.add(note);
    this.#follow();
    return isNew;
  }

  /** The next own note, if there is one. */
  next(now: number): Note | undefined {
    this.#compareVotes();
    this.#follow();
    const [turn, memory, { voting }] = [this.#turn, this.#memory, this];
    turn?.gather();
    const { state: checked, lockTurn } = turn?.checked ?? {};
    memory.hasJoined ||= checked !== undefined;
    if (checked !== undefined) memory.sureFrom = Math.min(memory.sureFrom, this.number + 1);
    // A slower seat still needs the totals, which end with the round.
    const isAwaited = (peer: string): boolean => !voting.voteOf(peer, 'prepare') && !this.#options.isAway(peer);
    const awaitsPrepares = turn?.seats.some(isAwaited) === true;
    const vote = voting.next({ now, hasOffers: false, checked, lockTurn, awaitsPrepares });
    return vote ?? turn?.next(voting.promises.lock, !this.isSure);
  }

  /** Undefined if this member will not have the item. */
  async answer(peer: string, wanted: Wanted, signal: AbortSignal): Promise<Uint8Array | undefined> {
    return this.#turn?.answer(peer, wanted, signal);
  }

  /** See OffersOptions. */
  spawn(work: (signal: AbortSignal) => Promise<void>): () => void {
    return this.#spawned.add(work);
  }

  /** Ends the work in the background, and drops the key. Never rejects. */
  async close(): Promise<void> {
    const turn = this.#turn;
    [this.#turn, this.#opensAt] = [undefined, Number.POSITIVE_INFINITY];
    await Promise.all([turn?.close(), this.#spawned.close()]);
  }

  #compareVotes(): void {
    const { voting } = this;
    const { prepared } = voting.promises;
    if (prepared === undefined || prepared.turn !== this.#turn?.number) return;
    const id = idOf(prepared.state);
    const differs = (peer: string): boolean =>
      (['prepare', 'commit'] as const).some((kind) => (voting.voteOf(peer, kind) ?? id) !== id);
    if (this.#options.group.voters.some(({ peerId }) => differs(peerId)))
      this.#giveUp('The owners have computed different results, so one has sent wrong numbers.');
  }

  #giveUp(why: string): void {
    this.#options.warn(`${why} All owners train this round again.`);
    this.voting.giveUp();
    this.#follow();
    this.#options.onChange();
  }

  /** Ends a turn as soon as an owner that is there wishes for another, and begins that once a quorum does. */
  #follow(): void {
    const { group, isAway, monotonic, warn } = this.#options;
    for (const { peerId } of wholeMembers(group, (peer) => !isAway(peer)))
      this.voting.giveUp(this.voting.wishOf(peerId) - 1);
    const { turn, wish } = this.voting.promises;
    const ending = this.#turn;
    if (ending !== undefined && wish > ending.number) {
      this.#turn = undefined;
      const closing = ending.close();
      this.#spawned.add(() => closing);
      this.#memory.failures++;
      const paid = this.#failures++ - FREE_FAILURES;
      this.#opensAt = paid < 0 ? 0 : monotonic() + backoffMs(paid, FIRST_PAUSE_MS, MAX_PAUSE_MS);
    }
    if (this.#turn !== undefined || wish > turn || monotonic() < this.#opensAt) return;
    const { warned } = this.#memory;
    const warnOnce = (sentence: string): void => {
      if (warned.has(sentence) || warned.size === MAX_WARNINGS) return;
      warned.add(sentence);
      warn(sentence);
    };
    const { lossNoise } = this.#memory;
    this.#turn = new Turn({ ...this.#options, lossNoise, warn: warnOnce, onFailed: (why) => this.#giveUp(why) }, turn);
  }
}
