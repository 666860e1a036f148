import { LABELS, USER_ENTRY_FIELDS } from '../../api/index.ts';
import type {
  ConfigMap,
  Existing,
  KubeObject,
  Node,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
  Secret,
  Service,
} from '../../lib/kube/index.ts';
import type { StakeKeyReservation, ValidatorFleet, ValidatorNode } from '../kinds.ts';
import { APP_NAME, HTTP_INTERNAL, INSTANCE } from '../labels.ts';
import { extraGraceSeconds } from '../objects/pod.ts';
import { isModelVolume } from '../objects/pod-volumes.ts';
import { placeOf } from '../queue/queued-pod.ts';

/**
 * Reduces objects to what the controllers read before they are cached, and stores equal parts only once. With ten thousand
 * validators of seven objects each, these objects take most of the operator's memory.
 *
 * Trimming an object twice is the same as once. Shared parts are safe, since cached objects are never changed.
 */

/** Size of the table of shared texts: enough for ten thousand validators. When a table is full, it is cleared. */
const MAX_TEXTS = 200_000;
/** Few values are in use at a time, but every change of a condition adds one. */
const MAX_VALUES = 10_000;
const texts = new Map<string, string>();
const values = new Map<string, unknown>();

function text<T extends string | undefined>(value: T): T {
  if (value === undefined) return value;
  const present = texts.get(value);
  if (present !== undefined) return present as T;
  if (texts.size >= MAX_TEXTS) texts.clear();
  texts.set(value, value);
  return value;
}

/** Like {@link text}, for values that are mostly unique: they are not added to the table. */
const known = (value: string): string => texts.get(value) ?? value;

/** The first value that was equal to this one, so that equal values are the same object. */
function shared<T>(value: T): T {
  if (value === undefined) return value;
  const json = JSON.stringify(value);
  const present = values.get(json);
  if (present !== undefined) return present as T;
  if (values.size >= MAX_VALUES) values.clear();
  values.set(json, value);
  return value;
}

type Metadata = Existing<KubeObject>['metadata'];
type Texts = Readonly<Record<string, string>> | undefined;

const TRAINING_LABELS: readonly string[] = [
  LABELS.trainingModel,
  LABELS.trainingFor,
  LABELS.servingFor,
  LABELS.predictor,
];

/** Labels by which objects find their validator. */
const OWNER_LABELS: readonly string[] = [LABELS.node, LABELS.network, LABELS.fleet, LABELS.exposedSeat];

const only = (all: Texts, wanted: (name: string) => boolean): Texts => {
  const kept = Object.entries(all ?? {}).filter(([name]) => wanted(name));
  if (kept.length === 0) return undefined;
  return Object.fromEntries(kept.map(([name, value]) => [name, text(value)]));
};

/** The metadata that controllers read, with the given labels and annotations. */
function metadataOf({ metadata }: Existing<KubeObject>, labels?: Texts, annotations?: Texts): Metadata {
  const { name, namespace, uid, resourceVersion, generation, creationTimestamp } = metadata;
  const { deletionTimestamp, deletionGracePeriodSeconds, finalizers, ownerReferences } = metadata;
  return {
    name: known(name),
    uid: known(uid),
    resourceVersion,
    creationTimestamp: text(creationTimestamp),
    ...(namespace === undefined ? {} : { namespace: text(namespace) }),
    ...(generation === undefined ? {} : { generation }),
    ...(deletionTimestamp === undefined ? {} : { deletionTimestamp }),
    ...(deletionGracePeriodSeconds ? { deletionGracePeriodSeconds } : {}),
    ...(labels === undefined ? {} : { labels }),
    ...(annotations === undefined ? {} : { annotations }),
    ...(finalizers === undefined ? {} : { finalizers: shared(finalizers) }),
    ...(ownerReferences === undefined
      ? {}
      : {
          ownerReferences: ownerReferences.map((owner) => ({
            apiVersion: text(owner.apiVersion),
            kind: text(owner.kind),
            name: text(owner.name),
            uid: text(owner.uid),
            ...(owner.controller === undefined ? {} : { controller: owner.controller }),
            ...(owner.blockOwnerDeletion === undefined ? {} : { blockOwnerDeletion: owner.blockOwnerDeletion }),
          })),
        }),
  };
}

const isOfOperator = (annotation: string): boolean => annotation.startsWith('murmuration');

const ownerLabels = (object: KubeObject): Texts => only(object.metadata.labels, (name) => OWNER_LABELS.includes(name));

/** `kubectl apply` keeps a whole copy of the object in this one. */
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

export function trimNode(node: Existing<ValidatorNode>): Existing<ValidatorNode> {
  const { apiVersion, kind, spec, status } = node;
  const { labels, annotations } = node.metadata;
  return {
    apiVersion,
    kind,
    metadata: metadataOf(
      node,
      shared(labels),
      only(annotations, (name) => name !== LAST_APPLIED),
    ),
    spec: shared(spec),
    ...(status === undefined
      ? {}
      : {
          status: {
            ...status,
            ...(status.conditions === undefined ? {} : { conditions: status.conditions.map(shared) }),
          },
        }),
  } as Existing<ValidatorNode>;
}

/** Equal templates are the same object, which serves as a cache key for what is computed from them. */
export function trimFleet(fleet: Existing<ValidatorFleet>): Existing<ValidatorFleet> {
  return { ...fleet, spec: { ...fleet.spec, template: shared(fleet.spec.template) } };
}

export function trimReservation(reservation: Existing<StakeKeyReservation>): Existing<StakeKeyReservation> {
  const { apiVersion, kind, spec, status } = reservation;
  const { namespace, name, uid } = spec.nodeRef;
  return {
    apiVersion,
    kind,
    metadata: metadataOf(reservation, undefined, only(reservation.metadata.annotations, isOfOperator)),
    spec: {
      publicKey: text(spec.publicKey),
      nodeRef: { namespace: text(namespace), name: text(name), uid: text(uid) },
    },
    ...(status === undefined
      ? {}
      : {
          status: {
            ...status,
            ...(status.conditions === undefined
              ? {}
              : {
                  conditions: status.conditions.map((condition) => ({
                    ...condition,
                    type: text(condition.type),
                    reason: text(condition.reason),

                    lastTransitionTime: text(condition.lastTransitionTime),
                  })),
                }),
          },
        }),
  } as Existing<StakeKeyReservation>;
}

export function trimPod(pod: Existing<Pod>): Existing<Pod> {
  const { apiVersion, kind, spec, status } = pod;
  const containers = (spec?.containers ?? []).filter(({ name }) => name === 'validator');
  const volumes = (spec?.volumes ?? []).filter(isModelVolume);
  const isTraining = pod.metadata.labels?.[LABELS.trainingModel] !== undefined;
  // Only waiting containers matter for the status, how those of a training pod have ended, and the termination message of a signer,
  // see StoppedSigners.
  const needed = (of: NonNullable<Pod['status']>['containerStatuses']) =>
    of?.filter(
      ({ name, state }) =>
        state?.waiting !== undefined ||
        (isTraining && state?.terminated !== undefined) ||
        (name === 'signer' && state?.terminated?.message !== undefined),
    );
  const [inits, mains] = [needed(status?.initContainerStatuses), needed(status?.containerStatuses)];
  const conditions = status?.conditions
    ?.filter(({ type }) => type === 'Ready' || type === 'PodScheduled')
    // After the last gate is removed, this condition stays until the scheduler gets to the pod. It would read as a lack of nodes.
    .filter(({ reason }) => reason !== 'SchedulingGated' || (spec?.schedulingGates ?? []).length > 0)
    .map(({ type, status: is, message }) => ({ type, status: is, ...(message === undefined ? {} : { message }) }));
  return {
    apiVersion,
    kind,
    metadata: metadataOf(
      pod,
      only(
        pod.metadata.labels,
        (name) =>
          name === APP_NAME || name === HTTP_INTERNAL || OWNER_LABELS.includes(name) || TRAINING_LABELS.includes(name),
      ),
      only(pod.metadata.annotations, isOfOperator),
    ),
    spec: {
      ...(spec?.nodeName === undefined ? {} : { nodeName: text(spec.nodeName) }),
      ...(extraGraceSeconds(pod) > 0 && { terminationGracePeriodSeconds: spec?.terminationGracePeriodSeconds }),
      ...(spec?.imagePullSecrets === undefined ? {} : { imagePullSecrets: shared(spec.imagePullSecrets) }),
      ...(spec?.resourceClaims === undefined
        ? {}
        : { resourceClaims: shared(spec.resourceClaims.map(({ name }) => ({ name }))) }),
      ...(spec?.schedulingGates === undefined ? {} : { schedulingGates: shared(spec.schedulingGates) }),
      ...(volumes.length === 0 ? {} : { volumes: shared(volumes) }),
      containers: shared(containers.map(({ name, image }) => ({ name, ...(image === undefined ? {} : { image }) }))),
    },
    status: {
      ...(status?.phase === undefined ? {} : { phase: text(status.phase) }),
      ...(status?.startTime === undefined || placeOf(pod) === undefined ? {} : { startTime: status.startTime }),
      ...(status?.podIP === undefined ? {} : { podIP: status.podIP }),
      ...(status?.message === undefined ? {} : { message: status.message }),
      ...(conditions === undefined ? {} : { conditions: shared(conditions) }),
      ...(inits === undefined || inits.length === 0 ? {} : { initContainerStatuses: inits }),
      ...(mains === undefined || mains.length === 0 ? {} : { containerStatuses: mains }),
    },
  } as Existing<Pod>;
}

/** Keeps every field that the operator sets, so that changes by others are noticed. */
export function trimService(service: Existing<Service>): Existing<Service> {
  // Those of seats and Models are few, and their types, annotations and addresses are needed.
  if ([LABELS.exposedSeat, LABELS.model].some((label) => service.metadata.labels?.[label] !== undefined))
    return service;
  const { apiVersion, kind, spec } = service;
  const { labels, annotations } = service.metadata;
  const { clusterIP, publishNotReadyAddresses, selector, ports } = spec ?? {};
  return {
    apiVersion,
    kind,
    metadata: metadataOf(
      service,
      only(labels, () => true),
      only(annotations, isOfOperator),
    ),
    spec: {
      ...(clusterIP === undefined ? {} : { clusterIP: text(clusterIP) }),
      ...(publishNotReadyAddresses === undefined ? {} : { publishNotReadyAddresses }),
      ...(selector === undefined ? {} : { selector: only(selector, () => true) }),
      ...(ports === undefined ? {} : { ports: shared(ports) }),
    },
  } as Existing<Service>;
}

export function trimSecret(secret: Existing<Secret>): Existing<Secret> {
  const { apiVersion, kind, data } = secret;
  return {
    apiVersion,
    kind,
    metadata: metadataOf(secret, ownerLabels(secret), only(secret.metadata.annotations, isOfOperator)),
    ...(data === undefined ? {} : { data }),
  } as Existing<Secret>;
}

/** Users create these ConfigMaps, so unknown and oversized values are dropped. */
export function trimUser(entry: Existing<ConfigMap>): Existing<ConfigMap> {
  const { apiVersion, kind, data } = entry;
  const fields = Object.values(USER_ENTRY_FIELDS).flatMap((field) => {
    const value = data?.[field];
    return value === undefined || value.length > 128 ? [] : [[field, value] as const];
  });
  return {
    apiVersion,
    kind,
    metadata: metadataOf(entry, ownerLabels(entry)),
    data: Object.fromEntries(fields),
  } as Existing<ConfigMap>;
}

export function trimVolume(volume: Existing<PersistentVolumeClaim>): Existing<PersistentVolumeClaim> {
  const { apiVersion, kind, spec, status } = volume;
  const labels = only(volume.metadata.labels, (name) => name === INSTANCE || OWNER_LABELS.includes(name));
  const requests = spec?.resources?.requests;
  // Training pods can share the claims of users, but never the volume of a validator.
  const accessModes = labels?.[LABELS.node] === undefined ? spec?.accessModes : undefined;
  return {
    apiVersion,
    kind,
    metadata: metadataOf(volume, labels, only(volume.metadata.annotations, isOfOperator)),
    spec: shared({
      ...(requests === undefined ? {} : { resources: { requests } }),
      ...(accessModes && { accessModes }),
    }),
    status: shared({ ...(status?.phase === undefined ? {} : { phase: status.phase }) }),
  } as Existing<PersistentVolumeClaim>;
}

/** Keeps the labels of a Node, whether it is cordoned, and whether its kubelet reports. */
export function trimKubeNode(kubeNode: Existing<Node>): Existing<Node> {
  const { apiVersion, kind, spec, status } = kubeNode;
  const conditions = status?.conditions
    ?.filter(({ type }) => type === 'Ready')
    .map(({ type, status: is }) => ({ type, status: is }));
  return {
    apiVersion,
    kind,
    metadata: metadataOf(kubeNode, shared(kubeNode.metadata.labels)),
    spec: spec?.unschedulable === true ? { unschedulable: true } : {},
    status: { conditions: shared(conditions ?? []) },
  } as unknown as Existing<Node>;
}

/** Keeps every field that the operator sets. */
export function trimBudget(budget: Existing<PodDisruptionBudget>): Existing<PodDisruptionBudget> {
  const { apiVersion, kind, spec } = budget;
  return {
    apiVersion,
    kind,
    metadata: metadataOf(
      budget,
      only(budget.metadata.labels, () => true),
      only(budget.metadata.annotations, isOfOperator),
    ),
    ...(spec === undefined ? {} : { spec }),
  } as Existing<PodDisruptionBudget>;
}
