import { LABELS, MAX_WORKERS, modelUid, workersServiceName } from '../../api/index.ts';
import { deepEqual } from '../../lib/base/index.ts';
import {
  ConfigMap,
  type Existing,
  keyText,
  type ReconcileContext,
  Service,
  type Stores,
} from '../../lib/kube/index.ts';
import type { FollowerTools } from '../chain/follower.ts';
import type { ChainDependencies } from '../chain/followers.ts';
import type { Dependencies } from '../context/dependencies.ts';
import type { Feature } from '../context/feature.ts';
import { Model, ValidatorNode } from '../kinds.ts';
import type { ModelPart } from '../model/part.ts';
import { labelledNetwork, networkIdOf, networkKey } from '../objects/network-key.ts';
import { awaitsVerdicts } from '../objects/waits.ts';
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
import { type GuardedModel, ledgerOf, rollbacksPart } from './rollback/charter.ts';
import { workersCondition, workersStatus } from './status.ts';
import { planFinalizer, whyNotDeleted } from './verdicts.ts';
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
      const models = lookup.modelsOf(stores, network.namespace, network.name);
      const deleted = models.filter(({ metadata }) => metadata.deletionTimestamp).map((model) => modelUid(model));
      const entries = entriesIn(stores, keyText(network)).filter((entry) => !deleted.includes(entry.modelUid));
      const hostOf = (model: string): string | undefined => hostBehindService(stores, network.namespace, model);
      const guarded = models
        .filter(isGuarded)
        .map((model) => ({ model, voters: votersOf(model, deps), hosts: hostsOf(stores, model, deps) }));
      return [
        workersPart(entries, hostOf, deps.now(), employers.stateOf(stores, network)),
        rollbacksPart(guarded, deps.now()),
      ];
    },
    model: {
      part: (_, model, context) => reconcileWorkers(context, model, deps, employers),
      importantFields: ({ workers }) =>
        workers && [
          workers.host,
          workers.addresses,
          workers.nodePort,
          workers.pay?.price,
          workers.rollbacks,
          workers.peers.map(({ peerId, state }) => [peerId, state]),
        ],
      events: workerEvents,
    },
  };
}

/** No validator has this name. A host that is being deleted takes no more results, since it waits for their replays. */
const NO_HOST = '-';

function hostBehindService(stores: Stores, namespace: string, model: string): string | undefined {
  const name = stores.of(Service).get({ namespace, name: workersServiceName(model) })?.spec?.selector?.[LABELS.node];
  return name && stores.of(ValidatorNode).get({ namespace, name })?.metadata.deletionTimestamp ? NO_HOST : name;
}

const isGuarded = ({ spec }: Model): boolean => spec.learning.workers?.rollback !== undefined;

const votersOf = (model: Model, { reports }: Dependencies): GuardedModel['voters'] =>
  reports.voters(networkIdOf(model), modelUid(model)) ?? [];

/** Reports wake Models, but not their networks. */
function wakeForLedger({ model, hosts, chartered, now }: WorkersWorld, deps: Dependencies): void {
  if (!isGuarded(model) || chartered === undefined) return;
  const voters = votersOf(model, deps);
  const next = ledgerOf(chartered, chartered, { model, voters, hosts, now, maxLeft: MAX_WORKERS });
  if (!deepEqual(next, chartered.rollback))
    deps.reports.networks.wake(networkKey(model.metadata.namespace, model.spec.network));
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
  if (!isWanted && cached === undefined && !awaitsVerdicts(model)) return {};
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
  wakeForLedger(world, deps);
  const isNamespaceEnding = lookup.isTerminating(stores, key.namespace);
  const isEnding = model.metadata.deletionTimestamp !== undefined || isNamespaceEnding;
  const actions = [...(isEnding ? [] : planWorkers(world)), ...planFinalizer(world, isNamespaceEnding)];
  if (actions.length > 0) await checkUnchanged(context, Model, model);
  const [refusal] = await perform(context, actions);
  return isWanted || whyNotDeleted(world) !== undefined
    ? { status: { workers: workersStatus(world) }, condition: () => workersCondition(world, refusal) }
    : {};
}
