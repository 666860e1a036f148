import { backoffMs, dropOldest } from '../../lib/base/index.ts';

const second = 1000;
/** Checks take at most a fifth of the time, and those of one sender a twentieth. */
const PAUSE_FACTOR = { all: 4, sender: 19 } as const;
const MIN_PAUSE_MS = 1 * second;
/** How long a sender is not asked after it has passed on a refuted accusation. */
export const BAN_MS = 60 * 60 * second;
/** After a failure or an undecided accusation, the pause doubles from the first to the second. */
const RETRY_MS = [4 * second, 15 * 60 * second] as const;
/** How often one accusation is checked while it stays undecided. That takes about an hour. */
export const MAX_TRIES = 12;
/** More than a charter has members. */
const MAX_REMEMBERED = 4096;

interface Account {
  readonly notBefore: number;
  readonly failures: number;
  /** Milliseconds that were spent on it. */
  readonly spent: number;
}

const NEW: Account = { notBefore: Number.NEGATIVE_INFINITY, failures: 0, spent: 0 };

/** How an attempt ended. `failed`: nothing arrived. `answered`: only its time counts. */
export type Outcome = 'proven' | 'refuted' | 'undecided' | 'failed' | 'answered';

export interface Attempt {
  readonly sender: string;
  /** Of the accusation, if it was announced. */
  readonly id?: string;
  readonly outcome: Outcome;
  /** How long it took, and how much of that was the check. */
  readonly totalMs: number;
  readonly checkMs: number;
}

/** Decides whose accusation may be checked when, so that nobody can make a validator compute without bound. Times are monotonic. */
export class CheckBudget {
  readonly #senders = new Map<string, Account>();
  /** By id. */
  readonly #undecided = new Map<string, Omit<Account, 'spent'>>();
  #notBefore = Number.NEGATIVE_INFINITY;

  /** Milliseconds until an accusation of this sender may be checked: 0 if it may now, infinite if it was given up. */
  waitMs({ sender, id = '' }: Pick<Attempt, 'sender' | 'id'>, now: number): number {
    const tried = this.#undecided.get(id) ?? NEW;
    if (tried.failures >= MAX_TRIES) return Number.POSITIVE_INFINITY;
    return Math.max(now, this.#notBefore, this.#of(sender).notBefore, tried.notBefore) - now;
  }

  /** The offer to check now. The sender that has cost least comes first, so that junk cannot hold up real evidence. */
  choose<O extends Pick<Attempt, 'sender' | 'id'>>(offers: readonly O[], now: number): O | undefined {
    const tries = ({ id = '' }: O): number => this.#undecided.get(id)?.failures ?? 0;
    return offers
      .filter((offer) => this.waitMs(offer, now) === 0)
      .sort((a, b) => this.#of(a.sender).spent - this.#of(b.sender).spent || tries(a) - tries(b))[0];
  }

  record({ sender, id, outcome, totalMs, checkMs }: Attempt, now: number): void {
    const before = this.#of(sender);
    const isFailure = outcome === 'undecided' || outcome === 'failed';
    const penalty = outcome === 'refuted' ? BAN_MS : isFailure ? backoffMs(before.failures, ...RETRY_MS) : MIN_PAUSE_MS;
    this.#notBefore = now + PAUSE_FACTOR.all * checkMs;
    this.#senders.delete(sender);
    this.#senders.set(sender, {
      notBefore: now + Math.max(penalty, PAUSE_FACTOR.sender * totalMs),
      failures: outcome === 'proven' ? 0 : before.failures + Number(isFailure),
      spent: outcome === 'proven' ? 0 : before.spent + Math.max(MIN_PAUSE_MS, totalMs),
    });
    dropOldest(this.#senders, MAX_REMEMBERED);
    if (outcome !== 'undecided' || id === undefined) return;
    const { failures } = this.#undecided.get(id) ?? NEW;
    this.#undecided.set(id, { failures: failures + 1, notBefore: now + backoffMs(failures, ...RETRY_MS) });
    dropOldest(this.#undecided, MAX_REMEMBERED);
  }

  #of(sender: string): Account {
    return this.#senders.get(sender) ?? NEW;
  }
}
