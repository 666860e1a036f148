import { type JobStatus, MAX_STATUS_JOBS } from '../../api/index.ts';
import { type Address, type ChainView, formatAmount } from '../../market/chain/index.ts';
import { planBonds } from './calls.ts';
import type { Match } from './match.ts';
import { bondRefusal } from './max-bond.ts';

/** If there are too many jobs, those of the last phases are left out. */
const PHASES: readonly JobStatus['phase'][] = ['Training', 'Paused', 'Waiting', 'Ended', 'Refused'];

/**
 * `status.chain.jobs` of a Network.
 * @param gas the gas account, once it is known
 * @param maxBond `spec.chain.maxBond`
 */
export function jobStatuses(
  matches: readonly Match[],
  view: ChainView,
  ourKeys: readonly Address[],
  gas?: { readonly address: Address; readonly tokens?: bigint },
  maxBond?: string,
): JobStatus[] {
  const tokens = (amount: bigint): string => formatAmount(amount, view.token.decimals);
  const account = gas?.tokens === undefined ? undefined : { address: gas.address, tokens: gas.tokens };
  const bonding = account && planBonds({ view, matches, ourKeys, account, maxBond, isWorking: () => true });
  const withOffer = (match: Match): Match => {
    const { storage, closedAt } = match.job;
    const refusal = closedAt !== 0 && storage && storage.vacant > 0 && bondRefusal(storage.bond, maxBond, view);
    return refusal ? { ...match, message: `${match.message} Its result is not kept for pay. ${refusal}` } : match;
  };
  return matches
    .toSorted((a, b) => PHASES.indexOf(a.phase) - PHASES.indexOf(b.phase) || b.job.id - a.job.id)
    .slice(0, MAX_STATUS_JOBS)
    .sort((a, b) => a.job.id - b.job.id)
    .map(withOffer)
    .map(({ job, phase, model, message = bonding?.problems.get(job.id) }) => ({
      id: job.id,
      ...(model && { model: model.name }),
      phase,
      ...(message === undefined ? {} : { message: message.slice(0, 1024).toWellFormed() }),
      price: tokens(job.price),
      budget: tokens(job.budget),
      earned: tokens(job.pays.reduce((sum, { key, amount }) => (ourKeys.includes(key) ? sum + amount : sum), 0n)),
    }));
}
