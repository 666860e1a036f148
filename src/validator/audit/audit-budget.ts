import { AUDITED_SHARE } from '../../network/audit/index.ts';
import type { AuditedTask } from './audited-task.ts';

/** Claims of this time are accepted at once. */
const BURST_MS = 15_000;
/** The same as a number, for models with few updates. */
const MIN_BURST_CLAIMS = 8;
/** Maximum number of draws from one commitment, and of draws that may be open when another one is accepted. */
const MAX_OPEN_DRAWS = 8;
/** Updates that are repeated without a pause: all that are drawn from a new validator. */
const BURST_REPEATS = 32;
/** After that, all validators together get at most this share of the training worker's time. */
const MAX_TIME_SHARE = 0.25;

/** What limits the claims of a validator. */
export interface Pace {
  readonly task: Pick<AuditedTask, 'model'>;
  /** Number of its auditors, which is also the number of validators that each of them audits. */
  readonly auditors: number;
  /** Monotonic milliseconds. */
  readonly now: number;
}

/**
 * Limits what one validator can claim about one model, and so the work that it causes its auditor. The probability of a draw is never lowered
 * instead, since that would reward huge claims. What exceeds the limits is not counted.
 */
export class AuditBudget {
  /** Until when the time is used up by the accepted claims, */
  #claimedUntil = Number.NEGATIVE_INFINITY;
  /** and by the repeated updates. */
  #repeatedUntil = Number.NEGATIVE_INFINITY;
  #burstMs = 0;
  /** Draws without an outcome, and the claims that wait for them. */
  readonly open = { draws: 0, claims: 0 };

  /** How many of these claims are accepted now. */
  accept(count: number, { task, auditors, now }: Pace): number {
    if (this.open.draws >= MAX_OPEN_DRAWS || this.#repeatedUntil - now > this.#burstMs) return 0;
    const { waitMilliseconds, tokens } = task.model.spec.learning;
    // The shortest wait is half of the mean. With tokens, each model of a neighbour starts an update too.
    const claimMs = waitMilliseconds / 2 / (tokens === undefined ? 1 : 1 + auditors);
    const from = Math.max(this.#claimedUntil, now - Math.max(BURST_MS, MIN_BURST_CLAIMS * claimMs));
    const accepted = Math.floor(Math.min(count, (now - from) / claimMs, (MAX_OPEN_DRAWS * auditors) / AUDITED_SHARE));
    this.#claimedUntil = from + accepted * claimMs;
    return accepted;
  }

  /** Whether less than half of the budget is used, so that more draws than usual keep no claim from being accepted. */
  hasTimeToSpare(now: number): boolean {
    return this.#repeatedUntil - now <= this.#burstMs / 2;
  }

  /** An update was repeated in this time. */
  spent(milliseconds: number, { auditors, now }: Pace): void {
    const pause = (milliseconds * auditors) / MAX_TIME_SHARE;
    this.#repeatedUntil = Math.max(this.#repeatedUntil, now) + pause;
    // The longest recent pause, since the time also depends on what else the worker had to do.
    this.#burstMs = Math.max(this.#burstMs * (1 - 1 / BURST_REPEATS), BURST_REPEATS * pause);
  }
}
