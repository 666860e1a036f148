import type { ChainCharter, CharterJob } from '../../network/membership/index.ts';
import type { Address } from '../chain/index.ts';
import type { Credits } from './credits.ts';
import type { Draft, Facts } from './facts.ts';
import { endOf, KEPT_PERIODS, periodsFrom, turnAt } from './periods.ts';
import { type Parts, sumOf } from './shares.ts';

/** Work on a job without a result is reported, so the contract counts it as earned. It is assigned to keys once there is one. */

/** Longer than Ethereum needs to finalize a block, so validators learn in this time that a job was cancelled. */
const MAX_WAIT_MS = 20 * 60_000;

/** Whether a job has no result on the chain, in a certified statement, or in this one, and the rules ask for one. */
export const isDeferred = ({ rules, versions, earlier }: Facts, { id, result }: CharterJob): boolean =>
  rules !== 1 &&
  result === undefined &&
  ![...versions, ...earlier.flatMap(({ accounts }) => accounts.versions)].some(({ job }) => job === id);

/** Whether an amount that was earned before a period and not assigned is more than rounding leaves over. */
export const isBacklog = (amount: bigint, { keys }: ChainCharter, { start }: CharterJob, period: number): boolean =>
  amount > BigInt(keys.length * Math.max(0, period - start));

export const assignedOf = ({ pays }: CharterJob): bigint => pays.reduce((sum, { amount }) => sum + BigInt(amount), 0n);

/** Whether sheets must still have the rows of a job's settled periods. */
export const needsOldRows = (chain: ChainCharter, job: CharterJob): boolean =>
  job.result === undefined || isBacklog(BigInt(job.earned) - assignedOf(job), chain, job, chain.nextPeriod);

/** How the pay of the periods before `open` is divided. Their prices are no longer known, so all paid work counts the same. */
export function backlogParts(credits: Credits, job: CharterJob, open: number): Parts {
  const sums = new Map<Address, number>();
  for (const period of periodsFrom(Math.max(job.start, open - KEPT_PERIODS), Math.min(open, job.end) - 1)) {
    const credited = credits.of(job, period);
    const parts = credited.parts(1);
    const scale = Math.min(credited.work, job.work) / sumOf(parts.values());
    for (const [key, part] of parts) sums.set(key, (sums.get(key) ?? 0) + part * scale);
  }
  return sums;
}

/**
 * Whether a voter waits for a job's first result, which it does for up to half a period. The last weights are certified only after a job has
 * ended, and once its last statement has arrived, the buyer can take back all that is not assigned.
 */
export function awaitsResult(facts: Facts, { reports }: Draft, turn: number): boolean {
  const { chain, electorate } = facts;
  const until = endOf(chain, electorate.period) + Math.min(MAX_WAIT_MS, (chain.periodSeconds * 1000) / 2);
  const isOwing = (job: CharterJob): boolean =>
    chain.nextPeriod < job.end && isDeferred(facts, job) && reports.some((report) => report.job === job.id);
  return turn < turnAt(chain, electorate.period, until) && chain.work.some(isOwing);
}
