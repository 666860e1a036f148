import { findCondition, type ModelShardStatus, modelUid, REASONS } from '../../api/index.ts';
import { parseQuantity } from '../../lib/base/index.ts';
import type { Report } from '../../network/overlay/index.ts';
import type { Model, ModelShard, ValidatorNode } from '../kinds.ts';
import { ZONE } from '../labels.ts';
import { isReturning } from '../objects/rest.ts';
import { isWanted, numberedCidOf } from '../objects/shard.ts';
import { isConvicted } from '../objects/stake.ts';
import { areAllStopped } from '../objects/stopped.ts';
import { isFresh, modelReport, type ReceivedReport } from '../reports/received-report.ts';
import { type Eligibility, eligibilityOf, type Reception } from './candidates.ts';
import { heldOf } from './held-chunks.ts';
import type { Copy, Location } from './holders.ts';
import { reportedChunks, type ShardVersion, sizeOf } from './parts.ts';
import type { Demand, Place, planShards, ShardAssignment } from './plan.ts';
import { type Retained, retainedOf } from './retained.ts';
import { baseOf, historyBytes, type Room, replicaBytes, roomOf } from './sizes.ts';
import { convertedOn, nearStage } from './stage-chunks.ts';
import { driverMemoryOf, memoryLimitOf, stageMemoryOf } from './stage-memory.ts';
import { reportedStage } from './stage-status.ts';
import { placementKey, type ShardWorld, shardStatus } from './status.ts';

const GIB = 2 ** 30;
/** Share of a volume that is left free for checkpoints, charters and the file system. */
const MARGIN = 0.1;
/**
 * Free space is rounded to steps of the volume's size, and reputation to steps of 1, so that small changes do not change
 * the plan.
 */
const CAPACITY_STEPS = 64;
const REPUTATION_STEPS = 20;
/** Minimum weight, so that a validator with no reputation still gets shards that no other can take. */
const MIN_WEIGHT = 0.01;

/** What the placement depends on about a Node. */
export interface KubeNodeInfo {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>> | undefined;
  /** It is cordoned, so its pods will probably be evicted. */
  readonly isCordoned: boolean;
  /** Its kubelet has stopped reporting. */
  readonly isLost: boolean;
}

/** Everything known about the shards of one network at one moment. */
export interface NetworkShards<S extends ModelShard = ModelShard> {
  /** Unix ms. */
  readonly now: number;
  readonly reception: Reception;
  readonly models: readonly Model[];
  readonly shards: readonly S[];
  /** Every validator of the network. */
  readonly nodes: readonly ValidatorNode[];
  /** The last report of a validator. */
  readonly received: (node: string) => ReceivedReport | undefined;
  /** Name of the Node that a validator's pod runs on. */
  readonly kubeNodeNameOf: (node: string) => string | undefined;
  /** What is known about a Node. */
  readonly kubeNode: (name: string) => KubeNodeInfo | undefined;
}

/** The new statuses of a network's shards. */
export interface Outcome<S extends ModelShard = ModelShard> {
  /** Shards with the fewest live replicas come first. */
  readonly shards: readonly { readonly shard: S; readonly status: ModelShardStatus }[];
  /** Unix ms at which the next silent holder will count as lost. */
  readonly requeueAt: number | undefined;
}

/**
 * Decides which validators hold each shard of a network, and computes the statuses.
 * @param plan {@link planShards}, or a version with a cache
 */
export function shardStatuses<S extends ModelShard>(network: NetworkShards<S>, plan: typeof planShards): Outcome<S> {
  const { now, reception, nodes, shards, models } = network;
  const eligibilities = new Map(
    nodes.map((node) => [
      node.metadata.name,
      eligibilityOf(node, network.received(node.metadata.name), reception, now),
    ]),
  );
  const locations = locate(network);
  const ofModel = new Map(models.map((model) => [model.metadata.name, model]));
  const sources = [...eligibilities].flatMap(([node, { trusted, lostAt }]) =>
    trusted && (lostAt === undefined || now < lostAt) ? (network.received(node)?.report ?? []) : [],
  );
  const contexts = shards
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .map((stored) => {
      const model = ofModel.get(stored.spec.modelRef.name);
      const versionCid = numberedCidOf(stored, model);
      const shard = versionCid === undefined ? stored : { ...stored, spec: { ...stored.spec, versionCid } };
      return { ...contextOf(network, shard, model, eligibilities, sources), stored };
    })
    .sort(byAge);
  const room = roomOf(models);
  const reserved = driverMemoryOf(models);
  const places = nodes.flatMap((node) =>
    placeOf(network, node, eligibilities, locations, room).map((one) => ({
      ...one,
      memory: memoryLimitOf(node) - reserved,
    })),
  );
  const assignments = plan(
    contexts.flatMap(({ demand }) => demand ?? []),
    places,
  );
  const existing = new Set(nodes.map(({ metadata }) => metadata.name));
  const failed = new Map<string, 'Lost' | 'Corrupt'>();
  for (const [node, { is }] of eligibilities) {
    if (is === 'lost') failed.set(node, 'Lost');
    if (is === 'corrupt') failed.set(node, 'Corrupt');
  }
  const isScaledToZero = areAllStopped(nodes);
  const returning = new Set(nodes.filter((node) => isReturning(node, now)).map(({ metadata }) => metadata.name));
  const judged = contexts.map(({ shard, stored, model, version, live, retained }) => {
    const assignment = assignments.get(shard.metadata.name) ?? UNASSIGNED;
    const copies = new Map<string, Copy>();
    const awaitsCertificate = (node: string): boolean => {
      const received = network.received(node);
      return (model && received && modelReport(received, modelUid(model)))?.awaitsCertificate === true;
    };
    const isCertificateLeaving = (shard.status?.holders ?? []).some(
      ({ node }) => !assignment.wanted.includes(node) && !failed.has(node) && !awaitsCertificate(node),
    );
    for (const node of new Set([...assignment.wanted, ...(shard.status?.holders ?? []).map((holder) => holder.node)])) {
      const copy = copyOf(network, node, shard, version, eligibilities);
      const report = network.received(node)?.report;
      if (copy === undefined || report === undefined) continue;
      const stage = model && reportedStage(report, shard, model);
      const loaded = shard.spec.layers && { isLoaded: stage !== undefined, milliseconds: stage?.milliseconds };
      const lacksCertificate = isCertificateLeaving && awaitsCertificate(node);
      copies.set(node, { ...copy, lacking: retained?.lackedBy(report) ?? 0, lacksCertificate, ...loaded });
    }
    const listening = reception.since !== undefined;
    const world: ShardWorld = {
      ...{ shard, now, model, version, assignment, failed, copies, locations, listening, isScaledToZero, returning },
      retainedChunks: retained?.chunks ?? 0,
      isLost: version === undefined && isLost(network, shard, model),
      existing: model === undefined ? new Set() : existing,
    };
    const status = shardStatus(world);
    const isNumbered = shard !== stored && status.versionCid === shard.spec.versionCid;
    return {
      shard: stored,
      live,
      status: { ...status, ...(isNumbered && { versionAge: Number(stored.spec.versionCid) }) },
    };
  });
  return { shards: judged.sort((a, b) => a.live - b.live), requeueAt: nextLoss(eligibilities, shards, now) };
}

const UNASSIGNED: ShardAssignment = { wanted: [], shortage: undefined, isPlaced: true };

interface ShardContext<S extends ModelShard = ModelShard> {
  readonly shard: S;
  readonly model: Model | undefined;
  readonly version: ShardVersion | undefined;
  readonly live: number;
  readonly demand: Demand | undefined;
  readonly retained?: Retained;
}

/** Order in which shards get their places: older models first, then by index, then shards that users created. */
function byAge(a: ShardContext, b: ShardContext): number {
  const key = ({ model, shard }: ShardContext): readonly (string | number)[] => [
    model?.metadata.creationTimestamp ?? '~',
    shard.spec.modelRef.name,
    shard.spec.versionCid === undefined ? 0 : 1,
    shard.spec.index,
    shard.metadata.name,
  ];
  const [left, right] = [key(a), key(b)];
  const at = left.findIndex((part, index) => part !== right[index]);
  return at < 0 ? 0 : (left[at] ?? '') < (right[at] ?? '') ? -1 : 1;
}

function contextOf<S extends ModelShard>(
  network: NetworkShards,
  shard: S,
  model: Model | undefined,
  eligibilities: ReadonlyMap<string, Eligibility>,
  sources: readonly Report[],
): ShardContext<S> {
  if (model === undefined) return { shard, model, version: undefined, live: 0, demand: undefined };
  const version = versionOf(network, shard, model);
  const holders = shard.status?.holders ?? [];
  const live = holders.filter(({ node }) => {
    const copy = copyOf(network, node, shard, version, eligibilities);
    return copy?.live && copy.trusted && version !== undefined && copy.chunks >= sizeOf(shard, version).chunks;
  }).length;
  const retained = retainedOf(shard, model, sources);
  const { replicas, placement } = shard.spec;
  const demand: Demand = {
    name: shard.metadata.name,
    key: placementKey(shard),
    group: shard.spec.versionCid === undefined ? `model ${model.metadata.name}` : `shard ${shard.metadata.name}`,
    replicas,
    bytes: replicaBytes(shard, model, version, retained),
    historyBytes: historyBytes(model, retained),
    memory: stageMemoryOf(shard, model),
    near: nearStage(network, shard, model),
    spread: placement.spread,
    nodeSelector: placement.nodeSelector,
    live: Math.min(live, replicas),
    isPlaced: shard.status?.replicatedCid !== undefined,
    isSteady: network.reception.since === undefined,
    // A lost holder gets its place back if it returns while its copy is being repaired.
    holders: holders.map((holder) => ({ node: holder.node, stays: isWanted(holder) || holder.state === 'Lost' })),
  };
  return { shard, model, version, live, demand, retained };
}

/** The version of a shard: the pinned one, with the size that most of its holders report, or else the newest of the model, or its base. */
function versionOf({ nodes, received }: NetworkShards, shard: ModelShard, model: Model): ShardVersion | undefined {
  const newest = model.status?.version;
  const pinned = shard.spec.versionCid;
  const base = baseOf(model);
  if (base !== undefined && (pinned ?? newest?.cid ?? base.cid) === base.cid) return base;
  if (pinned === undefined || pinned === newest?.cid) {
    if (newest === undefined) return undefined;
    const { cid, chunks, bytes } = newest;
    const version = { cid, chunks, bytes, certifiedAt: Date.parse(newest.certifiedAt) };
    // A pinned shard holds that version only.
    return base === undefined || pinned !== undefined ? version : { ...version, base };
  }
  const sizes = new Map<number, number>();
  for (const { metadata } of nodes) {
    const report = received(metadata.name)?.report;
    const chunks = report === undefined ? undefined : heldOf(report, pinned)?.chunks;
    if (chunks !== undefined) sizes.set(chunks, (sizes.get(chunks) ?? 0) + 1);
  }
  const reportCount = [...sizes.values()].reduce((sum, count) => sum + count, 0);
  const chunks = [...sizes].find(([, count]) => count * 2 > reportCount)?.[0];
  if (chunks === undefined) return undefined;
  const bytes = newest?.chunks === chunks ? newest.bytes : chunks * model.spec.shards.chunkBytes;
  return { cid: pinned, chunks, bytes, certifiedAt: 0 };
}

/** Whether the version of a shard, which is not known now, is gone for good. A pinned one is not while a validator is silent. */
function isLost({ nodes, received, now }: NetworkShards, shard: ModelShard, model: Model | undefined): boolean {
  const hasLoss = model?.status?.lostVersion !== undefined;
  const pinned = shard.spec.versionCid;
  if (pinned === undefined) return hasLoss;
  const before = findCondition(shard, 'Available');
  if (before?.reason === REASONS.VersionLost) return before.observedGeneration === shard.metadata.generation;
  return (
    hasLoss &&
    shard.status?.versionCid === pinned &&
    nodes.every(({ metadata }) => isFresh(received(metadata.name), now))
  );
}

function copyOf(
  { received, now }: NetworkShards,
  node: string,
  shard: ModelShard,
  version: ShardVersion | undefined,
  eligibilities: ReadonlyMap<string, Eligibility>,
): Copy | undefined {
  const what = received(node);
  if (what === undefined || version === undefined) return undefined;
  const chunks = reportedChunks(what.report, shard, version);
  return { chunks, live: isFresh(what, now), trusted: eligibilities.get(node)?.trusted ?? false };
}

/** The node of each validator's pod. While a pod is restarted, its last node. */
function locate({ nodes, shards, kubeNodeNameOf, kubeNode }: NetworkShards): ReadonlyMap<string, Location> {
  const recorded = new Map<string, string>();
  for (const { status } of shards) {
    for (const holder of status?.holders ?? []) {
      if (holder.machine !== undefined) recorded.set(holder.node, holder.machine);
    }
  }
  return new Map(
    nodes.flatMap(({ metadata: { name } }) => {
      const on = kubeNodeNameOf(name) ?? recorded.get(name);
      return on === undefined ? [] : [[name, { machine: on, zone: kubeNode(on)?.labels?.[ZONE] }] as const];
    }),
  );
}

/** The grade of a validator with evidence against it. It holds a copy only if there would be too few without it. */
const CONVICTED = 2;

function placeOf(
  network: NetworkShards,
  node: ValidatorNode,
  eligibilities: ReadonlyMap<string, Eligibility>,
  locations: ReadonlyMap<string, Location>,
  { reserve, folders }: Room,
): readonly Place[] {
  const { received, kubeNode, reception } = network;
  const { name } = node.metadata;
  const eligibility = eligibilities.get(name);
  if (eligibility?.is !== 'fit') return [];
  const at = locations.get(name);
  const on = at === undefined ? undefined : kubeNode(at.machine);
  const size = parseQuantity(node.spec.storage.size);
  const disk = received(name)?.report.disk;
  const step = size / CAPACITY_STEPS;
  const usable = Math.max(0, size - folders);
  const reported = disk && disk.usedBytes + disk.freeBytes + convertedOn(network, name);
  const capacity = reported === undefined ? usable : Math.min(usable, Math.floor(reported / step) * step);
  const reputation = Math.round(eligibility.reputation * REPUTATION_STEPS) / REPUTATION_STEPS;
  const isGone = on?.isLost === true && !eligibility.fresh && reception.since !== undefined;
  return [
    {
      node: name,
      weight: Math.max(MIN_WEIGHT, inSteps(capacity / GIB) * reputation),
      machine: at?.machine,
      zone: at?.zone,
      labels: on?.labels,
      // A validator without a node, or on one that it has to leave, gets only shards that nobody else can take.
      grade: isConvicted(node) ? CONVICTED : on?.isCordoned || isGone || at === undefined ? 1 : 0,
      capacity,
      reserve: Math.round(capacity * MARGIN) + reserve,
      isOpen: eligibility.isOpen && (eligibility.fresh || disk === undefined),
    },
  ];
}

/** Rounded to steps of about a fifth, so that small changes of free space do not change the weight. */
const inSteps = (gib: number): number => 2 ** (Math.round(Math.log2(Math.max(2 ** -10, gib)) * 4) / 4);

/** When the next silent holder will count as lost. Unix ms */
function nextLoss(
  eligibilities: ReadonlyMap<string, Eligibility>,
  shards: readonly ModelShard[],
  now: number,
): number | undefined {
  const holders = new Set(shards.flatMap(({ status }) => (status?.holders ?? []).map(({ node }) => node)));
  const times = [...holders].flatMap((node) => {
    const lostAt = eligibilities.get(node)?.lostAt;
    return lostAt !== undefined && lostAt > now ? [lostAt] : [];
  });
  return times.length === 0 ? undefined : Math.min(...times);
}
