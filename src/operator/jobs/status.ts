import { type JobStatus, MAX_STATUS_JOBS } from '../../api/index.ts';
import { type Address, type ChainView, formatAmount } from '../../chain/index.ts';
import type { Match } from './match.ts';

/** If there are too many jobs, those of the last phases are left out. */
const PHASES: readonly JobStatus['phase'][] = ['Training', 'Paused', 'Waiting', 'Ended', 'Refused'];

/**
 * `status.chain.jobs` of a Network.
 * @param problems see `planBonds`
 */
export function jobStatuses(
  matches: readonly Match[],
  { token }: ChainView,
  ourKeys: readonly Address[],
  problems: ReadonlyMap<number, string> = new Map(),
): JobStatus[] {
  const tokens = (amount: bigint): string => formatAmount(amount, token.decimals);
  return matches
    .toSorted((a, b) => PHASES.indexOf(a.phase) - PHASES.indexOf(b.phase) || b.job.id - a.job.id)
    .slice(0, MAX_STATUS_JOBS)
    .sort((a, b) => a.job.id - b.job.id)
    .map(({ job, phase, model, message = problems.get(job.id) }) => ({
      id: job.id,
      ...(model && { model: model.name }),
      phase,
      ...(message === undefined ? {} : { message: message.slice(0, 1024) }),
      price: tokens(job.price),
      budget: tokens(job.budget),
      earned: tokens(job.pays.reduce((sum, { key, amount }) => (ourKeys.includes(key) ? sum + amount : sum), 0n)),
    }));
}
