import { SURPLUS, WORK_UNITS } from '../../market/settlement/index.ts';
import type { ChainCharter, CharterJob } from '../../network/membership/index.ts';
import { OPENING_TIMEOUT_MS } from '../audit/protocol.ts';

/** Version 1 of the rules divides pay by steps, and validators of release 0.3.0 offer this much more than is paid for. */
const FORMER_SURPLUS = 1.25;
/** Training ends this long before a job, or a quarter of a period: audits that end later are not paid, and later versions are no result. */
const CLOSING_MS = OPENING_TIMEOUT_MS;
/** Half of the time for which a claim holds its memory. */
const UNCLAIMED_REST_MS = 5000;

/** `resting`: the work of this period is done, or claims have no room. `finished`: no more work is expected, so the last weights should be certified. */
export type Pace = 'training' | 'resting' | 'finished';

export interface PaceOptions {
  readonly chain: Pick<ChainCharter, 'genesis' | 'periodSeconds' | 'nextPeriod'>;
  readonly job: CharterJob;
  /** The validators that share the work, this one included. */
  readonly workers: number;
  /** This one's part of their deposits, if the rules of pay give it that share. */
  readonly part?: number | undefined;
  /** Unix milliseconds. */
  readonly now: number;
}

const periodAt = ({ chain, now }: Pick<PaceOptions, 'chain' | 'now'>): number =>
  Math.floor((now / 1000 - chain.genesis) / chain.periodSeconds);

/** Counts this validator's steps for one job, so that it trains little more than its share of what the buyer pays for. */
export class JobPace {
  /** By period, for those that are not settled. */
  readonly #steps = new Map<number, number>();
  /** The steps without a claim in the last period that had any, and the time of the last. */
  #unclaimed = { period: -1, steps: 0, at: 0 };

  count(steps: number, options: Pick<PaceOptions, 'chain' | 'now'>): void {
    const period = periodAt(options);
    this.#steps.set(period, (this.#steps.get(period) ?? 0) + steps);
    for (const old of this.#steps.keys()) if (old < options.chain.nextPeriod) this.#steps.delete(old);
  }

  /** Such steps earn nothing, so they do not count towards the share. */
  countUnclaimed(steps: number, options: Pick<PaceOptions, 'chain' | 'now'>): void {
    const period = periodAt(options);
    const before = this.#unclaimed.period === period ? this.#unclaimed.steps : 0;
    this.#unclaimed = { period, steps: before + steps, at: options.now };
  }

  of(options: PaceOptions): Pace {
    const { chain, job, workers, part } = options;
    const period = periodAt(options);
    const soon = options.now + Math.min(CLOSING_MS, (1000 * chain.periodSeconds) / 4);
    // The clock is ahead of the finalized blocks, and goes on while the chain cannot be read.
    if (job.isPaused || periodAt({ chain, now: soon }) >= job.end) return 'finished';
    const wanted = job.pay === 'audits' ? job.work : job.steps;
    if (wanted === undefined) return 'training';
    const offered = part === undefined ? FORMER_SURPLUS / workers : SURPLUS * part;
    // Steps do not move the price of gain, so a surplus would only exceed the budget.
    const share = wanted * (job.pay === 'audits' ? offered : (part ?? 1 / workers));
    // Statements come late, and work beyond the budget is not paid. What a gain will cost cannot be foreseen.
    const unsettled = [...this.#steps].reduce((sum, [of, steps]) => (of < chain.nextPeriod ? sum : sum + steps), 0);
    if (job.pay === 'audits' && unsettled > offered * affordable(job)) return 'finished';
    if ((this.#steps.get(period) ?? 0) < share) return this.#awaitsRoom(share, options) ? 'resting' : 'training';
    return period + 1 >= job.end ? 'finished' : 'resting';
  }

  /** A buyer could choose a model for which few claims fit into memory, and would get all other updates for nothing. */
  #awaitsRoom(share: number, { now }: PaceOptions): boolean {
    const { steps, at } = this.#unclaimed;
    return steps > share && Math.abs(now - at) < UNCLAIMED_REST_MS;
  }
}

/** The work that the rest of the budget pays for. */
const affordable = ({ budget, earned, price }: CharterJob): number =>
  BigInt(price) === 0n ? 0 : Number(((BigInt(budget) - BigInt(earned)) * WORK_UNITS) / BigInt(price));
