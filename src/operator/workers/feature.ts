import { LABELS, modelUid, selectable, trains, workersServiceName } from '../../api/index.ts';
import { ConfigMap, type Existing, keyText, type ReconcileContext, Service, type Stores } from '../../kube/index.ts';
import type { Dependencies } from '../dependencies.ts';
import type { Feature } from '../feature.ts';
import { Model } from '../kinds.ts';
import { isOutOfService } from '../model/learners.ts';
import type { ModelPart } from '../model/part.ts';
import { labelledNetwork, networkIdOf } from '../network/network-key.ts';
import { isDistrusted, isFresh, modelReport } from '../network/received-report.ts';
import { isConvicted } from '../network/weights.ts';
import { checkUnchanged } from '../reconcile/check-unchanged.ts';
import { perform } from '../reconcile/perform.ts';
import { labelled, lookup, watched } from '../watch/watched.ts';
import { workersPart } from './charter.ts';
import { entriesIn, watchedEntries } from './entries.ts';
import { workerEvents } from './events.ts';
import { workerMetrics } from './metrics.ts';
import { planWorkers } from './plan.ts';
import { workersCondition, workersStatus } from './status.ts';
import type { Host, WorkersWorld } from './world.ts';

/** Workers: admits the invited ones by the charter, gives them an address, and shows what they do. */
export function workersFeature(deps: Dependencies): Feature {
  deps.metrics.addModelSeries(workerMetrics(deps.metrics.gauges));
  return {
    register(_, { network, model }) {
      network.watches(ConfigMap, labelledNetwork, watchedEntries);
      network.watches(Service, labelledNetwork, watched.services);
      model.watches(ConfigMap, labelled(LABELS.model), watchedEntries);
    },
    async charter(stores, network) {
      const hostOf = (model: string): string | undefined =>
        stores.of(Service).get({ ...network, name: workersServiceName(model) })?.spec?.selector?.[LABELS.node];
      return [workersPart(entriesIn(stores, keyText(network)), hostOf, deps.now())];
    },
    model: {
      part: (_, model, context) => reconcileWorkers(context, model, deps),
      importantFields: ({ workers }) =>
        workers && [
          workers.host,
          workers.addresses,
          workers.nodePort,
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

function hostsOf(stores: Stores, model: Model, { reports, now }: Dependencies): readonly Host[] {
  return lookup.nodesOf(stores, model.metadata.namespace ?? '', model.spec.network).flatMap((node) => {
    const { name, deletionTimestamp } = node.metadata;
    const [peerId, received] = [node.status?.peerId, reports.received(networkIdOf(node), name)];
    if (peerId === undefined || !trains(selectable(node), model.spec) || isConvicted(node) || isDistrusted(received))
      return [];
    const said = received && modelReport(received, modelUid(model));
    return {
      node: name,
      peerId,
      isReady: deletionTimestamp === undefined && !isOutOfService(node),
      isReporting: isFresh(received, now()),
      report: said?.workers,
      failure: said?.problem?.message,
    };
  });
}
