/**
 * Agrees on the result of one round. Pure. It follows Tendermint (Buchman, Kwon and Milosevic 2018, arXiv:1807.04938).
 *
 * 1. A voter *prepares* the state that it has computed. In turn 0 each uses the offers that it has, which are usually the same. Each later
 *    turn has a proposer, which names the offers.
 * 2. When a quorum has prepared the same state, the voter *locks* on it and *commits* it. The commits of a quorum decide the round.
 * 3. When a turn takes too long, the voter *wishes* for the next one. That begins once a quorum wishes for it.
 * 4. A wish carries the lock of its author, and is signed again if that changes. A proposer waits for these, and proposes the latest lock that
 *    it knows. That is Tendermint's valid value.
 *
 * A locked voter prepares another state only if it sees a later lock on that. So no two states are decided, as long as any two quorums
 * share an honest voter. The caller must save `promises` before it lets anybody see an own note.
 */
import { idOf, type State } from '../rules/state.ts';
import { type Group, haveQuorum, proposerOf } from './group.ts';
import { type Note, type Proof, type Signed, voteFor } from './notes.ts';

/** Notes of turns that are further from the present one are dropped, so that nobody can fill the memory. */
const NEAR_TURNS = 2;
/** The time of a turn doubles this often. */
const MAX_DOUBLINGS = 5;

export type VotingNote = Signed<'prepare' | 'commit' | 'wish' | 'proposal'>;

/** What a voter must remember through a restart. */
export interface Promises {
  readonly turn: number;
  readonly wish: number;
  readonly prepared?: { readonly turn: number; readonly state: State };
  readonly lock?: Proof;
}

export interface VotingOptions {
  readonly group: Group;
  readonly self: string;
  readonly round: number;
  /** The time of turn 0, from the moment at which this voter has the offers. */
  readonly turnMs: number;
}

export interface VotingFacts {
  readonly now: number;
  /** Whether the offers of a quorum are here, and no other is awaited. */
  readonly hasOffers: boolean;
  /** The state that this voter has checked for the present turn, and may prepare. */
  readonly checked: State | undefined;
  /** The turn of a lock on that state, where no proposal brings it. */
  readonly lockTurn?: number | undefined;
  /** Whether to lock only later, even if a quorum has prepared. */
  readonly awaitsPrepares?: boolean;
}

const lockTurnOf = (note: VotingNote): number => ('lock' in note ? note.lock?.turn : undefined) ?? -1;

export class Voting {
  readonly #options: VotingOptions;
  /** The first note of each author, kind and turn, and the highest wish of each author. */
  readonly #notes = new Map<string, VotingNote>();
  /** The turns of the own notes that this process has made. After a restart, it makes the last ones again. */
  readonly #said = { prepare: -1, commit: -1, wish: 0, lock: -1 };
  #promises: Promises;
  #turnBegan: number | undefined;
  #turnEntered: number | undefined;

  constructor(options: VotingOptions, promises: Promises = { turn: 0, wish: 0 }) {
    this.#options = options;
    this.#promises = promises;
  }

  get promises(): Promises {
    return this.#promises;
  }

  get notes(): readonly VotingNote[] {
    return [...this.#notes.values()];
  }

  /** That of the present turn. */
  get proposal(): Signed<'proposal'> | undefined {
    const { turn } = this.#promises;
    const note = this.#notes.get(`${this.#proposerOf(turn)} proposal ${turn}`);
    return note?.kind === 'proposal' ? note : undefined;
  }

  /** Turn 1 mostly follows different offers, and not a lock. So only later proposers wait, for a quarter of their turn. */
  owesProposal(now: number): boolean {
    const { turn } = this.#promises;
    this.#turnEntered ??= now;
    const hasWaited = turn <= 1 || now - this.#turnEntered >= this.#turnMs / 4;
    return hasWaited && this.#proposerOf(turn) === this.#options.self && this.proposal === undefined;
  }

  /** The lock of a note must have been checked. @returns whether the note is new, and is kept */
  add(note: VotingNote): boolean {
    const { author, kind, turn } = note;
    const key = kind === 'wish' ? `${author} wish` : `${author} ${kind} ${turn}`;
    const known = this.#notes.get(key);
    const hasLaterLock = kind === 'wish' && turn === known?.turn && lockTurnOf(note) > lockTurnOf(known);
    if ((turn <= (known?.turn ?? -1) && !hasLaterLock) || !this.#isNear(note)) return false;
    if (kind === 'proposal' && author !== this.#proposerOf(turn)) return false;
    this.#notes.set(key, note);
    if (kind === 'wish') this.#followWishes();
    return true;
  }

  /** The id that a voter has voted for. */
  voteOf(peer: string, kind: 'prepare' | 'commit', turn = this.#promises.turn): string | undefined {
    const note = this.#notes.get(`${peer} ${kind} ${turn}`);
    return note?.kind === kind ? note.id : undefined;
  }

  wishOf(peer: string): number {
    return this.#notes.get(`${peer} wish`)?.turn ?? 0;
  }

  /** Wishes for the turn after this one. */
  giveUp(turn = this.#promises.turn): void {
    this.#promises = { ...this.#promises, wish: Math.max(this.#promises.wish, turn + 1) };
  }

  /** The next own note, if there is one. */
  next(facts: VotingFacts): Note<'prepare' | 'commit' | 'wish'> | undefined {
    this.#promise(facts);
    const { round } = this.#options;
    const { prepared, lock, wish } = this.#promises;
    for (const [kind, vote] of [
      ['prepare', prepared],
      ['commit', lock],
    ] as const) {
      if (vote === undefined || vote.turn <= this.#said[kind]) continue;
      this.#said[kind] = vote.turn;
      return voteFor(kind, vote);
    }
    const carried = lock !== undefined && lock.turn < wish ? lock : undefined;
    if (wish <= this.#said.wish && (carried?.turn ?? -1) <= this.#said.lock) return undefined;
    [this.#said.wish, this.#said.lock] = [wish, carried?.turn ?? -1];
    return { kind: 'wish', round, turn: wish, ...(carried && { lock: carried }) };
  }

  /** Present once a quorum has committed what this voter has prepared. One that has prepared something else gets it from a peer. */
  get decision(): Proof | undefined {
    const { prepared } = this.#promises;
    return prepared && this.#proofOf('commit', prepared);
  }

  #promise({ now, hasOffers, checked, lockTurn, awaitsPrepares }: VotingFacts): void {
    const { turn } = this.#promises;
    let { prepared, lock, wish } = this.#promises;
    if (prepared?.turn !== turn && checked !== undefined && this.#isFreeFor(checked, lockTurn))
      prepared = { turn, state: checked };
    if (prepared?.turn === turn && lock?.turn !== turn && !awaitsPrepares)
      lock = this.#proofOf('prepare', prepared) ?? lock;
    if (hasOffers || lock !== undefined) this.#turnBegan ??= now;
    const isLate = now - (this.#turnBegan ?? now) >= this.#turnMs;
    if (isLate) wish = Math.max(wish, turn + 1);
    this.#promises = { turn, wish, ...(prepared && { prepared }), ...(lock && { lock }) };
  }

  get #turnMs(): number {
    return this.#options.turnMs * 2 ** Math.min(this.#promises.turn, MAX_DOUBLINGS);
  }

  #isFreeFor(state: State, lockTurn = this.proposal?.lock?.turn ?? -1): boolean {
    const { lock } = this.#promises;
    return lock === undefined || idOf(lock.state) === idOf(state) || lockTurn > lock.turn;
  }

  #proofOf(kind: 'prepare' | 'commit', { turn, state }: Omit<Proof, 'votes'>): Proof | undefined {
    const { group } = this.#options;
    if (!haveQuorum(group, (peer) => this.voteOf(peer, kind, turn) !== undefined)) return undefined;
    const id = idOf(state);
    if (!haveQuorum(group, (peer) => this.voteOf(peer, kind, turn) === id)) return undefined;
    const votes = this.notes.filter((note) => note.kind === kind && note.turn === turn && note.id === id);
    return { state, turn, votes: votes.map(({ envelope: { author, signature } }) => ({ author, signature })) };
  }

  /** A voter joins a wish once the rest are no quorum, since they could not decide anything in an earlier turn. */
  #followWishes(): void {
    const { group } = this.#options;
    const wishOf = (peer: string): number => this.wishOf(peer);
    const wishes = group.voters.map(({ peerId }) => wishOf(peerId)).sort((a, b) => b - a);
    const joined = wishes.find((wish) => !haveQuorum(group, (peer) => wishOf(peer) < wish)) ?? 0;
    const begun = wishes.find((wish) => haveQuorum(group, (peer) => wishOf(peer) >= wish)) ?? 0;
    const { turn, wish } = this.#promises;
    this.#promises = { ...this.#promises, turn: Math.max(turn, begun), wish: Math.max(wish, joined) };
    if (begun <= turn) return;
    [this.#turnBegan, this.#turnEntered] = [undefined, undefined];
    for (const [key, note] of this.#notes) if (!this.#isNear(note)) this.#notes.delete(key);
  }

  #isNear({ kind, turn }: VotingNote): boolean {
    return kind === 'wish' || Math.abs(turn - this.#promises.turn) <= NEAR_TURNS;
  }

  #proposerOf(turn: number): string | undefined {
    return turn === 0 ? undefined : proposerOf(this.#options.group, this.#options.round, turn);
  }
}
