import {
  ANNOTATIONS,
  agreedUidOf,
  findCondition,
  isServer,
  LABELS,
  namedVersions,
  resolveVersion,
  stalePromotionOf,
  USER_ENTRY_LABELS,
} from '../../api/index.ts';
import {
  ConfigMap,
  type Existing,
  type KubeObject,
  keyOf,
  Namespace,
  Node,
  type ObjectKey,
  PersistentVolumeClaim,
  Pod,
  type PodDisruptionBudget,
  type Secret,
  type Service,
  type Stores,
  type WatchDeclaration,
} from '../../lib/kube/index.ts';
import { Model, ModelShard, Network, type StakeKeyReservation, type ValidatorFleet, ValidatorNode } from '../kinds.ts';
import { charterLabels, managed, STAKE_KEY } from '../labels.ts';
import { effectiveSpec } from '../objects/effective-spec.ts';
import { keptModelLabels, keptModelOf } from '../objects/kept-model.ts';
import { markOf } from '../objects/kept-volume.ts';
import { networkInUse } from '../objects/network-in-use.ts';
import { isPodReady } from '../objects/pod.ts';
import { isWanted } from '../objects/shard.ts';
import { mustStop, waitsForModel } from '../objects/stopped.ts';
import { charterHistoryOf, urgentPartOf } from '../objects/version-history.ts';
import {
  trimBudget,
  trimFleet,
  trimKubeNode,
  trimNode,
  trimPod,
  trimReservation,
  trimSecret,
  trimService,
  trimUser,
  trimVolume,
} from './trim-objects.ts';

/**
 * How each kind is watched and cached. All controllers use these declarations, so they share one watch and one cache per
 * kind.
 */
export const watched = {
  nodes: {
    trim: trimNode,
    indexes: {
      network: (node) => [objectIndex(node.metadata.namespace, node.spec.network)],
      running: (node) =>
        mustStop(node) || isServer(node) ? [] : [objectIndex(node.metadata.namespace, node.spec.network)],
      peerId: (node) =>
        node.status?.peerId === undefined ? [] : [`${node.metadata.namespace ?? ''}/${node.status.peerId}`],
      publicKey: (node) => (node.status?.stake?.publicKey === undefined ? [] : [node.status.stake.publicKey]),
    },
  } satisfies WatchDeclaration<ValidatorNode>,
  fleets: { trim: trimFleet } satisfies WatchDeclaration<ValidatorFleet>,
  models: {
    indexes: { network: (model) => [objectIndex(model.metadata.namespace, model.spec.network)] },
  } satisfies WatchDeclaration<Model>,
  shards: {
    indexes: {
      model: (shard) => [objectIndex(shard.metadata.namespace, shard.spec.modelRef.name)],
      holder: (shard) => (shard.status?.holders ?? []).map(({ node }) => objectIndex(shard.metadata.namespace, node)),
    },
  } satisfies WatchDeclaration<ModelShard>,
  reservations: {
    trim: trimReservation,
    indexes: { holder: ({ spec }) => [spec.nodeRef.uid] },
  } satisfies WatchDeclaration<StakeKeyReservation>,
  pods: {
    selector: { labels: managed },
    trim: trimPod,
    indexes: {
      machine: (pod) => (pod.spec?.nodeName === undefined ? [] : [pod.spec.nodeName]),
      stakeKey: ({ metadata: { annotations } }) => {
        const publicKey = annotations?.[STAKE_KEY];
        return publicKey === undefined ? [] : [publicKey];
      },
    },
  } satisfies WatchDeclaration<Pod>,
  services: { selector: { labels: managed }, trim: trimService } satisfies WatchDeclaration<Service>,
  secrets: { selector: { labels: managed }, trim: trimSecret } satisfies WatchDeclaration<Secret>,
  /** Without a selector: models and validators can name PersistentVolumeClaims that users created. */
  volumes: {
    trim: trimVolume,
    indexes: {
      keptIn: (volume) => {
        const { namespace, labels, deletionTimestamp } = volume.metadata;
        const isKept = markOf(volume) !== undefined && deletionTimestamp === undefined;
        return isKept ? [objectIndex(namespace, labels?.[LABELS.network] ?? '')] : [];
      },
    },
  } satisfies WatchDeclaration<PersistentVolumeClaim>,
  /** Without a selector: a user may have created one with a fleet's name. */
  budgets: { trim: trimBudget } satisfies WatchDeclaration<PodDisruptionBudget>,
  /** ConfigMaps by which users join a network. */
  users: {
    selector: { labels: USER_ENTRY_LABELS },
    trim: trimUser,
    indexes: { network: ({ metadata }) => [objectIndex(metadata.namespace, metadata.labels?.[LABELS.network] ?? '')] },
  } satisfies WatchDeclaration<ConfigMap>,
  keptModels: { selector: { labels: keptModelLabels } } satisfies WatchDeclaration<ConfigMap>,
  charters: { selector: { labels: charterLabels } } satisfies WatchDeclaration<ConfigMap>,
  /** Optional: the chart can be upgraded without its CRDs. */
  networks: { isOptional: true } satisfies WatchDeclaration<Network>,
  kubeNodes: { trim: trimKubeNode } satisfies WatchDeclaration<Node>,
};

/** Fields of a ValidatorNode's status that change all the time, and on which no other kind depends. */
const NUMBERS: ReadonlySet<string> = new Set([
  'heartbeat',
  'peers',
  'foreignPeers',
  'volumeUsed',
  'updates',
  'models',
  'work',
  'reputation',
  'chunks',
]);

/** The parts of objects that the controllers of other kinds depend on. Other changes do not trigger their reconciles. */
export const relevant = {
  node: ({ metadata: { resourceVersion: _, ...metadata }, spec, status }: ValidatorNode) => {
    return [metadata, spec, Object.entries(status ?? {}).filter(([field]) => !NUMBERS.has(field))];
  },
  member: (node: ValidatorNode) => {
    const { metadata, spec, status } = node;
    const stop = mustStop(node) && [spec.paused, findCondition(node, 'PodReady')?.reason];
    return [
      metadata.deletionTimestamp,
      metadata.labels,
      spec.network,
      spec.stake.amount,
      spec.storage.size,
      status?.peerId,
      status?.stake,
      status?.evidence,
      status?.conviction,
      stop,
      waitsForModel(node),
      status?.rest,
    ];
  },
  nodeName: (pod: Pod) => pod.spec?.nodeName,
  /** Labels of a Node, and whether it is cordoned or not responding. */
  kubeNodeState: (kubeNode: Node) => [
    kubeNode.metadata.labels,
    kubeNode.spec?.unschedulable,
    kubeNode.status?.conditions,
  ],
  cordon: (kubeNode: Node) => kubeNode.spec?.unschedulable,
  /** How well a shard is replicated, and by which validators. */
  copies: ({ spec, status }: ModelShard) => [
    spec.replicas,
    status?.versionCid === undefined,
    status?.availableReplicas,
    status?.stage?.loadedBy,
    status?.holders?.map((holder) => [holder.node, isWanted(holder)]),
    findCondition({ status }, 'FullyReplicated')?.status,
  ],
  address: (pod: Pod) => [pod.metadata.deletionTimestamp, pod.status?.podIP, pod.status?.phase, isPodReady(pod)],
  /** What a charter says of a model. Of its certified versions only the first needs a new charter at once. */
  charter: (model: Model) => {
    const { metadata, spec, status } = model;
    const pretrained = [status?.pretrained?.files, status?.pretrained?.base];
    return [
      metadata.deletionTimestamp,
      metadata.finalizers,
      metadata.labels,
      spec,
      agreedUidOf(model),
      metadata.annotations?.[ANNOTATIONS.signedAs],
      status?.version !== undefined,
      status?.lostVersion,
      status?.keptUid,
      spec.code && status?.privacy?.spentSteps,
      pretrained,
      namedVersions(spec).map((name) => resolveVersion(status, name)),
      stalePromotionOf(model),
      urgentPartOf(charterHistoryOf(model)),
      // When a pin on 800 is removed, the best version 700 answers again. Its charter is needed at once; see membership/renewal.ts.
      effectiveSpec(model).serving?.gate && status?.servedVersion?.cid === status?.bestVersion?.cid,
    ];
  },
  version: ({ metadata, spec, status }: Model) => [
    metadata.deletionTimestamp,
    spec,
    status?.version,
    status?.pretrained?.base,
  ],
};

const objectIndex = (namespace: string | undefined, name: string): string => `${namespace ?? ''}/${name}`;

/** Lookups in the caches. */
export const lookup = {
  /** The validators of a network. Servers have no stake, data or shards, so few callers need them. */
  nodesOf: (stores: Stores, namespace: string, network: string): readonly Existing<ValidatorNode>[] =>
    lookup.nodesWithServersOf(stores, namespace, network).filter((node) => !isServer(node)),
  nodesWithServersOf: (stores: Stores, namespace: string, network: string) =>
    stores.of(ValidatorNode).byIndex('network', objectIndex(namespace, network)),
  /** Number of validators of a network, without those of fleets that are scaled to zero. */
  runningCount: (stores: Stores, namespace: string, network: string) =>
    stores.of(ValidatorNode).countByIndex('running', objectIndex(namespace, network)),
  modelsOf: (stores: Stores, namespace: string, network: string) =>
    stores.of(Model).byIndex('network', objectIndex(namespace, network)),
  usersOf: (stores: Stores, namespace: string, network: string) =>
    stores.of(ConfigMap, watched.users.selector).byIndex('network', objectIndex(namespace, network)),
  /** The volumes that are marked for last copies, whether a validator has them again or not. */
  keptVolumesOf: (stores: Stores, namespace: string, network: string) =>
    stores.of(PersistentVolumeClaim).byIndex('keptIn', objectIndex(namespace, network)),
  /** The ConfigMaps that record private and agreed Models. */
  modelRecordsOf: (stores: Stores, namespace: string, network: string) =>
    stores
      .of(ConfigMap, watched.keptModels.selector)
      .list(namespace)
      .filter((map) => keptModelOf(map)?.network === network),
  /** See networkInUse. */
  network(stores: Stores, namespace: string, name: string) {
    const network = stores.of(Network).get({ namespace, name });
    return network && networkInUse(network);
  },
  shardsOf: (stores: Stores, namespace: string, model: string) =>
    stores.of(ModelShard).byIndex('model', objectIndex(namespace, model)),
  heldBy: (stores: Stores, namespace: string, node: string) =>
    stores.of(ModelShard).byIndex('holder', objectIndex(namespace, node)),
  /** Name of the Node that a validator's pod runs on. */
  kubeNodeNameOf: (stores: Stores, namespace: string, node: string): string | undefined =>
    stores.of(Pod).get({ namespace, name: node })?.spec?.nodeName,
  kubeNode: (stores: Stores, name: string) => stores.of(Node).get({ namespace: '', name }),
  /** Whether a validator's pod runs on a cordoned Node. */
  isOnCordonedNode: (stores: Stores, namespace: string, node: string): boolean => {
    const nodeName = lookup.kubeNodeNameOf(stores, namespace, node);
    return nodeName !== undefined && lookup.kubeNode(stores, nodeName)?.spec?.unschedulable === true;
  },
  podsOn: (stores: Stores, { metadata }: Node) => stores.of(Pod).byIndex('machine', metadata.name),
  /** Whether a namespace is being deleted. */
  isTerminating: (stores: Stores, namespace: string): boolean => {
    const found = stores.of(Namespace).get({ namespace: '', name: namespace });
    return found?.metadata.deletionTimestamp !== undefined || found?.status?.phase === 'Terminating';
  },
};

export const keysOf = (objects: readonly KubeObject[]): readonly ObjectKey[] => objects.map(keyOf);

/** The object in the same namespace that a label names. */
export const labelled =
  (label: string) =>
  ({ metadata }: KubeObject): readonly ObjectKey[] => {
    const name = metadata.labels?.[label];
    return name === undefined ? [] : [{ namespace: metadata.namespace ?? '', name }];
  };

/** The ValidatorNode in an object's labels. */
export const labelledNode = labelled(LABELS.node);
/** The ValidatorFleet in an object's labels. */
export const labelledFleet = labelled(LABELS.fleet);
