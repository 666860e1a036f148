import type { ModelShardStatus } from '../../api/index.ts';
import {
  ConfigMap,
  Controller,
  type Existing,
  Node,
  type ObjectKey,
  Pod,
  type ReconcileContext,
  type ReconcileResult,
  type Stores,
} from '../../lib/kube/index.ts';
import { Model, ModelShard, ValidatorNode } from '../kinds.ts';
import { labelledNetwork, networkKey, networkOfKey } from '../objects/network-key.ts';
import { isNodeUnreachable } from '../objects/pod.ts';
import { isWanted } from '../objects/shard.ts';
import { StatusWriter } from '../reconcile/status-writer.ts';
import { throttled } from '../reconcile/throttle.ts';
import type { ValidatorReports } from '../reports/validator-reports.ts';
import { lookup, relevant, watched } from '../watch/watched.ts';
import { receptionOf } from './candidates.ts';
import { shardEvents } from './events.ts';
import type { ShardMetrics } from './metrics.ts';
import { type KubeNodeInfo, type Outcome, shardStatuses } from './observe.ts';
import { planShards } from './plan.ts';
import { earlierVersions, retainedCids } from './retained.ts';

/** The shards of a network are reconciled at most this often. */
const THROTTLE_MS = 250;
/** Number of statuses that are written at the same time. */
const MAX_CONCURRENT_WRITES = 16;

/** What the controller of ModelShards needs. */
export interface ShardDependencies {
  readonly reports: ValidatorReports;
  readonly metrics: ShardMetrics;
  /** Unix ms. */
  readonly now: () => number;
}

/**
 * Reconciles ModelShards: which validators hold them. No other controller writes their status. All shards of a network are
 * reconciled together, since they share the space on its volumes.
 */
export function shardController(deps: ShardDependencies): Controller<ConfigMap> {
  const writer = new StatusWriter<ModelShard, ModelShardStatus>(
    // The charter names the holders, so they are written at once. Numbers of chunks change with every version.
    ({ versionCid, versionAge, base, holders, repair, retainedChunks, stage }) => [
      stage?.loadedBy,
      versionCid,
      versionAge,
      base,
      retainedChunks,
      holders?.map((one) => [one.node, isWanted(one)]),
      repair,
    ],
    (shard, before, next) => {
      deps.metrics.observeRepair(shard, before?.repair, next.repair, deps.now());
      return shardEvents(before, next);
    },
  );
  const planned = new Map<string, ReturnType<typeof cachedPlan>>();
  return new Controller(ConfigMap, { ...watched.charters, name: 'modelshard', on: () => undefined })
    .watches(ModelShard, (shard, stores) => [keyOfShard(shard, stores)], {
      ...watched.shards,
      on: 'spec',
    })
    .watches(
      Model,
      ({ metadata, spec }) => [
        networkKey(metadata.namespace, spec.network),
        networkKey(metadata.namespace, NO_NETWORK),
      ],
      {
        ...watched.models,
        on: (model) => [
          relevant.version(model),
          model.status?.lostVersion,
          retainedCids(model),
          earlierVersions(model),
        ],
      },
    )
    .watches(ValidatorNode, ({ metadata, spec }) => [networkKey(metadata.namespace, spec.network)], {
      ...watched.nodes,
      on: relevant.node,
    })
    .watches(Pod, labelledNetwork, { ...watched.pods, on: relevant.nodeName })
    .watches(Node, (kubeNode, stores) => lookup.podsOn(stores, kubeNode).flatMap(labelledNetwork), {
      ...watched.kubeNodes,
      on: relevant.kubeNodeState,
    })
    .on(deps.reports.shards)
    .run(
      throttled(THROTTLE_MS, deps.now, (context) => {
        const { namespace, name } = context.key;
        const id = `${namespace}/${name}`;
        const plan = planned.get(id) ?? cachedPlan();
        planned.set(id, plan);
        if (lookup.isTerminating(context.stores, namespace)) planned.delete(id);
        return reconcileShards(context, deps, writer, plan);
      }),
    );
}

/** Shards without a Model are reconciled under this name, which no network can have. */
const NO_NETWORK = '';

function keyOfShard({ metadata, spec }: ModelShard, stores: Stores): ObjectKey {
  const model = stores.of(Model).get({ namespace: metadata.namespace ?? '', name: spec.modelRef.name });
  return networkKey(metadata.namespace, model?.spec.network ?? NO_NETWORK);
}

/** {@link planShards} with a cache for its last result: in most reconciles nothing has changed. */
function cachedPlan(): typeof planShards {
  let lastInput: string | undefined;
  let plan: ReturnType<typeof planShards> = new Map();
  return (demands, places) => {
    const input = JSON.stringify([demands, places]);
    if (input !== lastInput) plan = planShards(demands, places);
    lastInput = input;
    return plan;
  };
}

async function reconcileShards(
  context: ReconcileContext,
  deps: ShardDependencies,
  writer: StatusWriter<ModelShard, ModelShardStatus>,
  plan: typeof planShards,
): Promise<ReconcileResult> {
  const { stores, key } = context;
  const now = deps.now();
  const { shards, requeueAt } = observe(stores, deps, key, plan);
  const waits = requeueAt === undefined ? [] : [requeueAt - now];
  let failure: { readonly error: unknown } | undefined;
  for (let at = 0; at < shards.length; at += MAX_CONCURRENT_WRITES) {
    const written = await Promise.allSettled(
      shards.slice(at, at + MAX_CONCURRENT_WRITES).map(async ({ shard, status }) => {
        const afterMs = await writer.write(context, shard, status, deps.now());
        if (afterMs !== undefined) waits.push(afterMs);
        deps.metrics.observeShard(shard, status);
      }),
    );
    // A conflict on one shard does not delay the others.
    for (const one of written) if (one.status === 'rejected') failure ??= { error: one.reason };
  }
  if (failure !== undefined) throw failure.error;
  return waits.length === 0 ? {} : { requeueAfterMs: Math.max(1, Math.min(...waits)) };
}

/** Reads everything about the shards of one network, and computes their new statuses. */
function observe(
  stores: Stores,
  deps: ShardDependencies,
  key: ObjectKey,
  plan: typeof planShards,
): Outcome<Existing<ModelShard>> {
  const { namespace } = key;
  const network = networkOfKey(key);
  const overlay = `${namespace}/${network}`;
  const isOrphans = network === NO_NETWORK;
  const models = isOrphans ? [] : lookup.modelsOf(stores, namespace, network);
  const nodes = isOrphans ? [] : lookup.nodesOf(stores, namespace, network);
  const shards = isOrphans
    ? orphans(stores, namespace)
    : models.flatMap(({ metadata }) => lookup.shardsOf(stores, namespace, metadata.name));
  const reports = new Map(nodes.map(({ metadata }) => [metadata.name, deps.reports.received(overlay, metadata.name)]));
  return shardStatuses(
    {
      now: deps.now(),
      reception: receptionOf(deps, overlay, nodes),
      models,
      shards,
      nodes,
      received: (node) => reports.get(node),
      kubeNodeNameOf: (node) => lookup.kubeNodeNameOf(stores, namespace, node),
      kubeNode: (name) => kubeNodeInfo(stores, name),
    },
    plan,
  );
}

const orphans = (stores: Stores, namespace: string): readonly Existing<ModelShard>[] =>
  stores
    .of(ModelShard)
    .list(namespace)
    .filter(({ spec }) => stores.of(Model).get({ namespace, name: spec.modelRef.name }) === undefined);

function kubeNodeInfo(stores: Stores, name: string): KubeNodeInfo | undefined {
  const found = lookup.kubeNode(stores, name);
  if (found === undefined) return undefined;
  const { labels } = found.metadata;
  return { name, labels, isCordoned: found.spec?.unschedulable === true, isLost: isNodeUnreachable(found) };
}
