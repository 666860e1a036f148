import { LABELS, modelUid, workersServiceName } from '../../api/index.ts';
import { ConfigMap, type Existing, keyText, type ReconcileContext, Service } from '../../lib/kube/index.ts';
import type { FollowerTools } from '../chain/follower.ts';
import type { ChainDependencies } from '../chain/followers.ts';
import type { Dependencies } from '../context/dependencies.ts';
import type { Feature } from '../context/feature.ts';
import { Model } from '../kinds.ts';
import type { ModelPart } from '../model/part.ts';
import { labelledNetwork, networkIdOf } from '../objects/network-key.ts';
import { checkUnchanged } from '../reconcile/check-unchanged.ts';
import { perform } from '../reconcile/perform.ts';
import { labelled, lookup, watched } from '../watch/watched.ts';
import { workersPart } from './charter.ts';
import { entriesIn, revocationsIn, watchedEntries } from './entries.ts';
import { workerEvents } from './events.ts';
import { Employers } from './hiring/employers.ts';
import { hostsOf } from './hosts.ts';
import { workerMetrics } from './metrics.ts';
import { planWorkers } from './plan.ts';
import { workersCondition, workersStatus } from './status.ts';
import type { WorkersWorld } from './world.ts';

/** Workers: admits invited and enlisted ones by the charter, gives them an address, pays them, and shows what they do. */
export function workersFeature(deps: ChainDependencies, client: FollowerTools['client']): Feature {
  const employers = new Employers(deps, client);
  deps.metrics.addModelSeries(workerMetrics(deps.metrics.gauges));
  return {
    register(manager, { network, model }) {
      deps.chains.callers.push((...round) => employers.calls(manager.caches, ...round));
      deps.chains.changes.subscribe((key) => employers.wake(manager.caches, key));
      network.watches(ConfigMap, labelledNetwork, watchedEntries);
      network.watches(Service, labelledNetwork, watched.services);
      model.watches(ConfigMap, labelled(LABELS.model), watchedEntries);
    },
    async charter(stores, network) {
      const hostOf = (model: string): string | undefined =>
        stores.of(Service).get({ ...network, name: workersServiceName(model) })?.spec?.selector?.[LABELS.node];
      return [workersPart(entriesIn(stores, keyText(network)), hostOf, deps.now(), employers.stateOf(stores, network))];
    },
    model: {
      part: (_, model, context) => reconcileWorkers(context, model, deps, employers),
      importantFields: ({ workers }) =>
        workers && [
          workers.host,
          workers.addresses,
          workers.nodePort,
          workers.pay?.price,
          workers.peers.map(({ peerId, state }) => [peerId, state]),
        ],
      events: workerEvents,
    },
  };
}

async function reconcileWorkers(
  context: ReconcileContext,
  model: Existing<Model>,
  deps: Dependencies,
  employers: Employers,
): Promise<ModelPart> {
  const { stores, client } = context;
  const key = { namespace: context.key.namespace, name: workersServiceName(model.metadata.name) };
  const isWanted = model.spec.learning.workers !== undefined;
  const cached = stores.of(Service).get(key);
  if (!isWanted && cached === undefined) return {};
  const [network, uid] = [networkIdOf(model), modelUid(model)];
  const world: WorkersWorld = {
    model,
    // Foreign Services are not in the cache.
    service: cached ?? (await client.find(Service, key)),
    now: deps.now(),
    entries: entriesIn(stores, network).filter((entry) => entry.modelUid === uid),
    revocations: revocationsIn(stores, network).filter((entry) => entry.modelUid === uid),
    hired:
      model.spec.learning.workers?.admit === 'Enlisted'
        ? employers.stateOf(stores, { ...key, name: model.spec.network })
        : undefined,
    hosts: hostsOf(stores, model, deps),
    chartered: deps.reports.of(network)?.charter.models.find((one) => one.uid === uid),
    listening: deps.reports.isListening(network),
  };
  const isEnding = model.metadata.deletionTimestamp !== undefined || lookup.isTerminating(stores, key.namespace);
  const actions = isEnding ? [] : planWorkers(world);
  if (actions.length > 0) await checkUnchanged(context, Model, model);
  const [refusal] = await perform(context, actions);
  return isWanted
    ? { status: { workers: workersStatus(world) }, condition: () => workersCondition(world, refusal) }
    : {};
}
