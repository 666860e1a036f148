import { isRecord } from '../../../lib/base/index.ts';
import type { Fields, KubeObject, Metadata } from '../../json.ts';
import { asRecord, timeText } from '../../json.ts';
import type { DeleteOptions } from '../../objects.ts';
import { type Resource, resourceText } from '../../resource.ts';

/** Finalizers that the garbage collector handles, by propagation policy. */
const GC_FINALIZERS = { Foreground: 'foregroundDeletion', Orphan: 'orphan' } as const;
/** Finalizer of a CustomResourceDefinition while objects of its kind exist. */
export const CRD_CLEANUP_FINALIZER = 'customresourcecleanup.apiextensions.k8s.io';

/** The effect of a deletion request on an object. */
export type DeletionPlan =
  | { readonly outcome: 'gone' }
  /** It stays for now, marked as being deleted. */
  | { readonly outcome: 'terminating'; readonly object: KubeObject }
  /** It is already being deleted, and nothing changes. */
  | { readonly outcome: 'pending' };

/** Whether an object that is being deleted can be removed now. */
export function isRemovable(object: KubeObject): boolean {
  const { finalizers = [], deletionGracePeriodSeconds = 0 } = object.metadata;
  return finalizers.length === 0 && deletionGracePeriodSeconds === 0 && !hasNamespaceFinalizers(object);
}

/** Whether this is a namespace that may still contain objects. */
const hasNamespaceFinalizers = ({ kind, spec }: KubeObject): boolean =>
  kind === 'Namespace' && isRecord(spec) && Array.isArray(spec.finalizers) && spec.finalizers.length > 0;

/** @param now Unix ms */
export function planDeletion(
  resource: Resource,
  object: KubeObject,
  options: DeleteOptions,
  now: number,
): DeletionPlan {
  const isFirst = object.metadata.deletionTimestamp === undefined;
  const grace = resourceText(resource) === 'pods' ? podGrace(object, options, now) : { seconds: 0, until: now };
  if (grace === undefined || (!isFirst && hasNamespaceFinalizers(object))) return { outcome: 'pending' };
  const ending = isFirst ? termination(resource, object, now) : undefined;
  if (ending !== undefined && !isRemovable(ending)) {
    const finalizers = finalizersFor(ending.metadata.finalizers ?? [], options);
    const metadata = { ...ending.metadata, deletionTimestamp: timeText(now), finalizers };
    return { outcome: 'terminating', object: withoutEmptyFinalizers({ ...ending, metadata }) };
  }
  const finalizers = finalizersFor(object.metadata.finalizers ?? [], options);
  const { deletionTimestamp, generation, ...metadata } = object.metadata;
  const until = timeText(grace.until);
  const held: KubeObject = {
    ...object,
    metadata: {
      ...metadata,
      ...(generation === undefined ? {} : { generation: isFirst ? generation + 1 : generation }),
      deletionTimestamp: deletionTimestamp === undefined || deletionTimestamp > until ? until : deletionTimestamp,
      deletionGracePeriodSeconds: grace.seconds,
      finalizers,
    } as Metadata,
  };
  if (isRemovable(held)) return { outcome: 'gone' };
  return { outcome: 'terminating', object: withoutEmptyFinalizers(held) };
}

function withoutEmptyFinalizers(object: KubeObject): KubeObject {
  const { finalizers = [], ...metadata } = object.metadata;
  return finalizers.length > 0 ? object : { ...object, metadata };
}

/** Sets the garbage collector's finalizers by propagation policy, or keeps those of the object. */
function finalizersFor(present: readonly string[], { propagationPolicy: policy }: DeleteOptions): readonly string[] {
  if (policy === undefined) return present;
  const others = present.filter((one) => one !== GC_FINALIZERS.Foreground && one !== GC_FINALIZERS.Orphan);
  return policy === 'Background' ? others : [...others, GC_FINALIZERS[policy]];
}

interface Grace {
  readonly seconds: number;
  /** Unix ms */
  readonly until: number;
}

/**
 * The grace period of a pod, 0 if it is not running. A later request can only shorten it; undefined if it does not.
 */
function podGrace({ metadata, spec, status }: KubeObject, options: DeleteOptions, now: number): Grace | undefined {
  const { deletionTimestamp, deletionGracePeriodSeconds: present = 0 } = metadata;
  // A negative value means the shortest grace period.
  const requested = options.gracePeriodSeconds === undefined ? undefined : atLeastOne(options.gracePeriodSeconds);
  if (deletionTimestamp !== undefined && present > 0) {
    if (requested === undefined || requested >= present) return undefined;
    const until = Date.parse(deletionTimestamp) + (requested - present) * 1000;
    return until >= now ? { seconds: requested, until } : { seconds: Math.min(requested, 1), until: now };
  }
  if (deletionTimestamp !== undefined) return { seconds: 0, until: now };
  const { nodeName, terminationGracePeriodSeconds: specSeconds } = asRecord(spec);
  const { phase } = asRecord(status);
  const isNotRunning = !nodeName || phase === 'Succeeded' || phase === 'Failed';
  const seconds = isNotRunning ? 0 : (requested ?? (typeof specSeconds === 'number' ? atLeastOne(specSeconds) : 0));
  return { seconds, until: now + seconds * 1000 };
}

const atLeastOne = (seconds: number): number => (seconds < 0 ? 1 : seconds);

/** Sets the status of a namespace or definition that is being deleted and still has contents. */
function termination(resource: Resource, object: KubeObject, now: number): KubeObject | undefined {
  const status = asRecord(object.status);
  if (resourceText(resource) === 'namespaces') return { ...object, status: { ...status, phase: 'Terminating' } };
  if (resourceText(resource) !== 'customresourcedefinitions.apiextensions.k8s.io') return undefined;
  const { finalizers = [] } = object.metadata;
  const conditions = Array.isArray(status.conditions) ? (status.conditions as readonly Fields[]) : [];
  const terminating = {
    type: 'Terminating',
    status: 'True',
    lastTransitionTime: timeText(now),
    reason: 'InstanceDeletionPending',
    message: 'CustomResourceDefinition marked for deletion; CustomResource deletion will begin soon',
  };
  return {
    ...object,
    metadata: {
      ...object.metadata,
      finalizers: [...finalizers.filter((one) => one !== CRD_CLEANUP_FINALIZER), CRD_CLEANUP_FINALIZER],
    },
    status: { ...status, conditions: [...conditions.filter(({ type }) => type !== terminating.type), terminating] },
  };
}
