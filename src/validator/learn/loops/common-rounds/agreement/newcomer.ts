/**
 * Keeps a voter that has just started from contradicting what it may have signed before. Pure. It asks all others where they are.
 *
 * Without a record, it votes in no earlier round than theirs. If some have voted in their present round, it may have committed there. In
 * that round it only joins what all others have prepared, so that their locks protect its forgotten one.
 *
 * Where two notes for one turn convict, a record is not enough, since a copy of the volume looks like the volume. But no turn begins without
 * the commits or the wishes of a quorum. So a turn is *fresh* if the others had not given theirs when they answered, and it signs in no other.
 *
 * A voter that never answers, or that lies, must not stop the rest, so a quorum is believed some time after it has answered.
 */
import { type Group, haveQuorum } from './group.ts';
import type { Signed } from './notes.ts';

export interface NewcomerOptions {
  readonly group: Group;
  readonly self: string;
  /** Answers repeat it, which shows that they were made after this start. */
  readonly nonce: string;
  readonly absentMs: number;
  /** Whether it cannot have forgotten a lock that matters. */
  readonly knowsLocks: boolean;
  /** Where its record was at the start. After a mere crash, that is enough, whatever the others say. */
  readonly own: Reach;
}

type Answer = Signed<'presence'>;
type Reach = Pick<Answer, 'round' | 'wish' | 'isLocked'>;

/** The last turn of a round that may have begun with the help of this voter; -1 if none. */
function lastTurnIn(round: number, answer: Reach): number {
  if (answer.round === round) return answer.wish ?? 0;
  if (answer.round > round) return Number.POSITIVE_INFINITY;
  return answer.round === round - 1 && answer.isLocked ? 0 : -1;
}

export class Newcomer {
  readonly nonce: string;
  readonly #options: NewcomerOptions;
  readonly #answers = new Map<string, Answer>();
  #cautiousUntil = Number.POSITIVE_INFINITY;

  constructor(options: NewcomerOptions) {
    this.#options = options;
    this.nonce = options.nonce;
  }

  /** The voters whose answers it still waits for. */
  awaited(now: number): readonly string[] {
    return now >= this.#cautiousUntil ? [] : this.#unheard();
  }

  /** The first answer of a voter stays, unless it has joined a round 0 since, from which rounds count anew. */
  hear(note: Answer, now: number): void {
    const { group, absentMs } = this.#options;
    const isWanted = (note.round === 0 ? this.#others() : this.#unheard()).includes(note.author);
    if (note.answers.includes(this.nonce) && isWanted) this.#answers.set(note.author, note);
    const unheard = this.#unheard();
    if (haveQuorum(group, (peer) => !unheard.includes(peer)))
      this.#cautiousUntil = Math.min(this.#cautiousUntil, now + absentMs);
  }

  /** Whether its locks are right from this round on. */
  isSure(round: number, now: number): boolean {
    return this.#options.knowsLocks || now >= this.#cautiousUntil || this.#isBeyondAnswers(round, -1);
  }

  /** Whether it can sign like any other from this round on. */
  hasArrived(round: number, now: number): boolean {
    return this.isSure(round, now) && this.isFresh(Math.max(1, round), 0, now);
  }

  /** Whether it may sign a new offer, proposal or prepare. */
  isFresh(round: number, turn: number, now: number): boolean {
    const { group, self, own } = this.#options;
    if (group.facts === undefined || round === 0) return true;
    if (lastTurnIn(round, own) >= turn) return false;
    const denies = (peer: string): boolean => {
      const answer = this.#answers.get(peer);
      return peer === self || (answer !== undefined && lastTurnIn(round, answer) < turn);
    };
    if (this.#others().every(denies)) return true;
    return now >= this.#cautiousUntil && haveQuorum(group, denies) && this.lastUsed(round, turn) === undefined;
  }

  /** The turn that it must give up, if that is this one or the next. Of a later one, the wishes of a quorum tell, or else it is a lie. */
  lastUsed(round: number, turn: number): number | undefined {
    const { group, own } = this.#options;
    const answers = group.facts === undefined || round === 0 ? [] : [own, ...this.#answers.values()];
    return [turn + 1, turn].find((one) => answers.some((answer) => lastTurnIn(round, answer) === one));
  }

  /** @param agrees whether a voter has prepared the same state in this turn */
  mayPrepare(round: number, turn: number, now: number, agrees: (peer: string) => boolean): boolean {
    const isSafe = this.isSure(round, now) || (this.#isBeyondAnswers(round, turn) && this.#others().every(agrees));
    return isSafe && this.isFresh(round, turn, now);
  }

  #isBeyondAnswers(round: number, turn: number): boolean {
    const isBefore = (answer: Answer): boolean =>
      answer.round < round || (answer.round === round && (answer.votedIn ?? -1) <= turn);
    return this.#unheard().length === 0 && [...this.#answers.values()].every(isBefore);
  }

  #unheard(): readonly string[] {
    return this.#others().filter((peer) => !this.#answers.has(peer));
  }

  #others(): readonly string[] {
    const { group, self } = this.#options;
    return group.voters.map(({ peerId }) => peerId).filter((peer) => peer !== self);
  }
}
