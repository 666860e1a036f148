import { type Existing, keyText, type ReconcileContext } from '../../lib/kube/index.ts';
import { jobStatuses } from '../jobs/status.ts';
import { Model, type Network } from '../kinds.ts';
import type { Authority } from '../network/authority-keeper.ts';
import { lookup } from '../watch/watched.ts';
import { dutiesOf } from './duties.ts';
import type { ChainDependencies } from './followers.ts';
import { ourKeys } from './keys.ts';
import { reportedRules } from './pay-rules.ts';
import { readJobs } from './read-jobs.ts';
import { readChainUse } from './read-use.ts';
import { reporting } from './reporting.ts';
import type { ChainWorld } from './status.ts';
import { isFollowed } from './use.ts';

/** Starts or stops the follower of a Network, and reads what is known of its chain. */
export async function observeChain(
  { stores, key }: ReconcileContext,
  deps: ChainDependencies,
  network: Existing<Network>,
  authority: Authority,
): Promise<ChainWorld> {
  const { namespace, name } = key;
  const used = await readChainUse(stores, deps, authority, namespace, name);
  const { use, terms } = used;
  if (isFollowed(network.spec, terms)) deps.chains.follow(network, () => dutiesOf(stores, deps, key));
  else deps.chains.stop(key);
  const ours = use.live && ourKeys(use.live.view, network.spec, lookup.nodesOf(stores, namespace, name));
  const followed = deps.chains.stateOf(keyText(key));
  const { matches = [] } = readJobs(stores, key, used, deps.now()) ?? {};
  const jobs = use.live
    ? jobStatuses(matches, use.live.view, [...(ours ?? [])], followed?.gas, network.spec.chain?.maxBond)
    : [];
  const training = jobs.flatMap(({ phase, model = '' }) =>
    phase === 'Training' ? (stores.of(Model).get({ namespace, name: model })?.metadata.creationTimestamp ?? []) : [],
  );
  const validators = use.live ? reporting(stores, deps, key) : [];
  const certified = validators.flatMap(({ report }) => report.statement?.period ?? []);
  const payRules = ours && reportedRules(validators, ours);
  const awaited = { trainingSince: training.map((time) => Date.parse(time)), certified };
  return {
    network,
    use,
    isFollowed: isFollowed(network.spec, terms),
    followed,
    ours: ours ?? new Set(),
    jobs,
    payRules,
    awaited,
    now: deps.now(),
  };
}
