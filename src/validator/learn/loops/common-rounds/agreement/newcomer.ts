/**
 * Keeps a voter without a record from contradicting votes that it may have cast before it lost its volume. Pure.
 *
 * It asks all others where they are, and votes in no earlier round. If some have voted in their present round, it may have committed there. In
 * that round it only joins what all others have prepared, so that their locks protect its forgotten one.
 *
 * A voter that never answers must not stop the rest, so the caution ends some time after a quorum has answered.
 */
import { type Group, haveQuorum } from './group.ts';
import type { Signed } from './notes.ts';

export interface NewcomerOptions {
  readonly group: Group;
  readonly self: string;
  /** Answers repeat it, which shows that they were made after this start. */
  readonly nonce: string;
  readonly absentMs: number;
}

export class Newcomer {
  readonly nonce: string;
  readonly #options: NewcomerOptions;
  readonly #answers = new Map<string, Signed<'presence'>>();
  #cautiousUntil = Number.POSITIVE_INFINITY;

  constructor(options: NewcomerOptions) {
    this.#options = options;
    this.nonce = options.nonce;
  }

  /** The voters that have not answered. */
  get unheard(): readonly string[] {
    return this.#others().filter((peer) => !this.#answers.has(peer));
  }

  hear(note: Signed<'presence'>, now: number): void {
    const { group, absentMs } = this.#options;
    if (note.answers.includes(this.nonce) && this.unheard.includes(note.author)) this.#answers.set(note.author, note);
    const { unheard } = this;
    if (haveQuorum(group, (peer) => !unheard.includes(peer)))
      this.#cautiousUntil = Math.min(this.#cautiousUntil, now + absentMs);
  }

  /** Whether it can vote like any other from this round on. */
  isSure(round: number, now: number): boolean {
    return now >= this.#cautiousUntil || this.#isBeyondAnswers(round, -1);
  }

  /** @param agrees whether a voter has prepared the same state in this turn */
  mayPrepare(round: number, turn: number, agrees: (peer: string) => boolean): boolean {
    return this.#isBeyondAnswers(round, turn) && this.#others().every(agrees);
  }

  #isBeyondAnswers(round: number, turn: number): boolean {
    const isBefore = (answer: Signed<'presence'>): boolean =>
      answer.round < round || (answer.round === round && (answer.votedIn ?? -1) <= turn);
    return this.unheard.length === 0 && [...this.#answers.values()].every(isBefore);
  }

  #others(): readonly string[] {
    const { group, self } = this.#options;
    return group.voters.map(({ peerId }) => peerId).filter((peer) => peer !== self);
  }
}
