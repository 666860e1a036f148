/** What is shown about a job. */

import { failed } from '../../client/errors.ts';
import {
  type Chain,
  type ChainJob,
  type ChainView,
  formatAmount,
  type JobOptions,
  STATEMENT_PERIODS,
} from '../../market/chain/index.ts';
import { shown, vetJobSpec } from '../../network/joint/index.ts';
import { startOfPeriod, timeText, WHOLE } from './amounts.ts';

export type JobPhase = 'Waiting' | 'Running' | 'Settling' | 'Ended' | 'Closed';

export function phaseOf(job: ChainJob, { period }: ChainView): JobPhase {
  if (job.closedAt !== 0) return 'Closed';
  if (job.isOver) return 'Ended';
  if (period >= job.end) return 'Settling';
  return job.earned > 0n || job.bonds.some(({ state }) => state === 'Held') ? 'Running' : 'Waiting';
}

/** What the buyer gets back if no more pay is assigned. */
export const refundOf = ({ funds, assigned, fee }: ChainJob): bigint =>
  funds - assigned - (assigned * BigInt(fee)) / BigInt(WHOLE);

/** The fields of `-o json`. Amounts are whole tokens, and all text is safe to print. */
export function jobSummary(job: ChainJob, view: ChainView) {
  const amount = (value: bigint): string => formatAmount(value, view.token.decimals);
  const { terms, result } = job;
  const vetted = vetJobSpec(job.spec, undefined, terms.pay);
  return {
    id: job.id,
    name: 'problems' in vetted ? undefined : vetted.name,
    phase: phaseOf(job, view),
    problems: 'problems' in vetted ? vetted.problems.slice(0, 5) : [],
    buyer: job.buyer,
    peerId: shown(job.peerId, 128),
    specDigest: job.specDigest,
    pay: terms.pay,
    work: terms.work,
    price: amount(job.price),
    maxPrice: amount(terms.maxPrice),
    budget: amount(job.budget),
    spent: amount(job.assigned),
    rest: amount(refundOf(job)),
    endsAt: timeText(startOfPeriod(view, job.end)),
    closableAt: timeText(startOfPeriod(view, job.end + STATEMENT_PERIODS)),
    validators: job.bonds.filter(({ state }) => state !== 'Lost').length,
    pays: job.pays.map((one) => ({ key: one.key, amount: amount(one.amount) })),
    result: result && { version: result.version, height: result.height },
  };
}
export type JobSummary = ReturnType<typeof jobSummary>;

/** @throws CommandError if there is no such job */
export async function neededJob(chain: Chain, id: number, options: JobOptions): Promise<ChainJob> {
  const job = await chain.job(id, options);
  if (job !== undefined) return job;
  throw failed(`This deployment has no job ${id}.`, 'See `murmur job list`.');
}
