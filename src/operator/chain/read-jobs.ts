import type { ObjectKey, Stores } from '../../lib/kube/index.ts';
import { quorumOf } from '../../network/joint/index.ts';
import type { Terms } from '../agreements/terms.ts';
import { ourKeys } from '../chain/keys.ts';
import type { UsedChain } from '../chain/read-use.ts';
import { type JobsPlan, planJobs } from '../jobs/plan.ts';
import { Model } from '../kinds.ts';
import { lookup } from '../watch/watched.ts';

/**
 * The plan for the jobs of a network, from the caches; undefined if it uses no chain.
 * @param key of the Network
 * @param now unix ms
 */
export function readJobs(
  stores: Stores,
  { namespace, name }: ObjectKey,
  { use: { live, recorded, policy }, terms, last }: UsedChain,
  now: number,
): JobsPlan | undefined {
  if (live === undefined && recorded === undefined) return undefined;
  const spec = lookup.network(stores, namespace, name)?.spec;
  const nodes = lookup.nodesOf(stores, namespace, name);
  const ours = live && spec && ourKeys(live.view, spec, nodes);
  return planJobs({
    network: { namespace, name, quorum: terms && quorumOfSeats(terms), validators: nodes.length },
    view: live?.view,
    accepts: policy?.accepts,
    ourKeys: [...(ours ?? [])],
    models: lookup.modelsOf(stores, namespace, name),
    hasModel: (model) => stores.of(Model).get({ namespace, name: model }) !== undefined,
    recorded: recorded && { chain: recorded, models: last?.models ?? [] },
    nowSeconds: Math.floor(now / 1000),
  });
}

/** The quorum of the agreement. It depends only on the shares of the owners. */
function quorumOfSeats({ seats }: Terms): string {
  const owners = [...Map.groupBy(seats, ({ owner }) => owner).values()];
  return quorumOf({ owners: owners.map((own) => ({ weight: own.reduce((sum, { weight }) => sum + weight, 0) })) });
}
