/** What would be lost if a Network left its deployment now. Pure. See ADR 127. */
import { ANNOTATIONS, type NetworkStatus, REASONS } from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';
import type { ChainView } from '../../market/chain/index.ts';
import type { Network } from '../kinds.ts';
import { chainBeingLeft } from '../objects/network-in-use.ts';
import { isWaitSkipped } from '../objects/waits.ts';
import { openHoldings } from './bonds.ts';
import type { Problem } from './problem.ts';
import type { ChainWorld } from './status.ts';

type Debts = NetworkStatus['debts'];

/** A statement is waited for this many periods. None may come, as when the validators are gone. */
const STATEMENT_WAIT_PERIODS = 2;
const MAX_NAMED_JOBS = 10;

const jobsText = (ids: readonly number[]): string => [...new Set(ids)].slice(0, MAX_NAMED_JOBS).join(', ');

/** `status.debts`. It stays as it is while the chain cannot be read. */
export function debtsOf(world: ChainWorld): Debts {
  const { network, use, followed, ours, isFollowed = true } = world;
  const before = network.status?.debts;
  if (network.spec.chain === undefined || !isFollowed || isWaitSkipped(network)) return undefined;
  const chain = JSON.stringify(network.spec.chain);
  if (use.live === undefined || (before !== undefined && followed?.owesWorkers === undefined))
    return before && { ...before, chain };
  const { view } = use.live;
  const training = promisedJobs(view, world);
  const last = training.length > 0 ? view.period : before?.trainedIn;
  const isUnsettled = last !== undefined && last >= view.nextPeriod && view.period <= last + STATEMENT_WAIT_PERIODS;
  const kept = openHoldings(view, ours).map(({ job }) => job);
  const awaits = [
    followed?.owesWorkers === true && 'the pay of enlisted workers',
    followed?.accused?.some(({ isAtStake }) => isAtStake) === true && 'the verdict on a worker',
    training.length > 0 && `the training of the jobs ${jobsText(training)}`,
    isUnsettled && `the statement of period ${last}`,
    kept.length > 0 && `the end of the paid storage for the jobs ${jobsText(kept)}`,
  ].filter((one) => one !== false);
  return awaits.length === 0 ? undefined : { awaits, chain, ...defined({ trainedIn: isUnsettled ? last : undefined }) };
}

/** The other owners of a joint network go on taking jobs, so only those with our bonds count there. */
function promisedJobs(view: ChainView, { network, jobs, ours }: ChainWorld): readonly number[] {
  const hasBond = (id: number): boolean =>
    view.jobs.some((job) => job.id === id && job.bonds.some(({ key, state }) => state === 'Held' && ours.has(key)));
  const training = jobs.flatMap(({ id, phase }) => (phase === 'Training' ? id : []));
  return network.spec.owner === undefined ? training : training.filter(hasBond);
}

/** Why a deletion or a change of the deployment has not happened yet. @param network as it is stored */
export function whyNotLeft(network: Network, debts: Debts): Problem | undefined {
  const left = chainBeingLeft(network);
  if (left === undefined) return undefined;
  const { name, namespace, uid } = network.metadata;
  const awaited = (debts ?? network.status?.debts)?.awaits.join(', and for ');
  return {
    reason: REASONS.DebtsUnpaid,
    message:
      `Before it leaves the deployment ${left.contracts.stakes}, the Network waits for ${awaited}. Keep its validators running. ` +
      `To leave now, and lose that: kubectl annotate net ${name} -n ${namespace} ${ANNOTATIONS.skipWait}=${uid}`,
  };
}
