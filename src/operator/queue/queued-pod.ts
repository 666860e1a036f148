/**
 * What a pod carries so that Kueue admits it with its group. Pure. See ADR 121.
 * The names are those of pkg/controller/jobs/pod/constants in Kueue.
 */
import { z } from 'zod';
import { isRecord } from '../../lib/base/index.ts';
import type { Existing, Pod } from '../../lib/kube/index.ts';
import { digestOf } from '../reconcile/digest.ts';

export const KUEUE = 'kueue.x-k8s.io';
export const QUEUE_LABEL = `${KUEUE}/queue-name`;
export const ADMISSION_GATE = `${KUEUE}/admission`;
export const TOTAL_COUNT = `${KUEUE}/pod-group-total-count`;
export const ROLE_HASH = `${KUEUE}/role-hash`;

/** Annotation on a pod: its {@link Place} as JSON. So the operator needs no access to the Workloads of Kueue. */
const PLACE = 'murmuration.dev/pod-group';

/** Whoever can edit a pod can write its annotation, and planners do work for each place. */
const MAX_GROUP_SIZE = 10_000;

const Place = z.object({
  queue: z.string(),
  /** Kueue gives its Workload this name too. */
  group: z.string(),
  role: z.string(),
  /** How many pods of each role the group has quota for. Kueue allows no change of them. */
  counts: z.record(z.string(), z.int().min(1)),
});
/** The place of one pod in a group. */
export type Place = z.output<typeof Place>;

export const sizeOf = ({ counts }: Place): number => Object.values(counts).reduce((sum, count) => sum + count, 0);

/** Each validator of a fleet looks at all of its pods. */
const parsed = new WeakMap<object, Place | undefined>();

/** Undefined for a pod without a group, or if somebody has damaged its annotation. */
export function placeOf(pod: Pod | undefined): Place | undefined {
  const annotations = pod?.metadata.annotations;
  if (annotations?.[PLACE] === undefined) return undefined;
  if (!parsed.has(annotations)) parsed.set(annotations, parsePlace(annotations[PLACE]));
  return parsed.get(annotations);
}

function parsePlace(text: string): Place | undefined {
  try {
    const place = Place.safeParse(JSON.parse(text)).data;
    return place !== undefined && sizeOf(place) <= MAX_GROUP_SIZE ? place : undefined;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

export const awaitsAdmission = (pod: Pod): boolean =>
  pod.spec?.schedulingGates?.some(({ name }) => name === ADMISSION_GATE) ?? false;

/** From when the time limits for a new pod count, in unix ms. The time in a queue does not count, so it is undefined while the pod waits there. */
export function startOf(pod: Existing<Pod>): number | undefined {
  const time = placeOf(pod) === undefined ? pod.metadata.creationTimestamp : pod.status?.startTime;
  return time === undefined ? undefined : new Date(time).getTime();
}

/** A pod template can make a list anything. The API server then says what is wrong. */
const listed = <T>(list: readonly T[] | undefined): readonly T[] =>
  (Array.isArray(list) ? list.filter(isRecord) : []) as T[];

/**
 * A hash of all that decides which quota a pod uses. Pods with the same role can take each other's places. For example, a new
 * image keeps the role, and a second GPU changes it.
 *
 * Kueue's own hash also covers the affinity to other pods. Each training pod beside its validator would then have a role of its own,
 * but Kueue allows only a few in a group.
 */
export function roleOf({ metadata, spec }: Pod, queue: string): string {
  const isSetting = ([name]: readonly [string, string]): boolean => name.startsWith(`${KUEUE}/`);
  return digestOf({
    queue,
    settings: Object.fromEntries(Object.entries({ ...metadata.labels, ...metadata.annotations }).filter(isSetting)),
    initContainers: listed(spec?.initContainers).map(({ resources, restartPolicy }) => [resources, restartPolicy]),
    containers: listed(spec?.containers).map(({ resources }) => resources),
    resources: [spec?.resources, spec?.resourceClaims],
    nodes: [spec?.nodeSelector, spec?.affinity?.nodeAffinity, spec?.tolerations],
    classes: [spec?.priorityClassName, spec?.runtimeClassName],
  });
}

/** The pod as a member of a group. Without a place, it stays as it is. */
export function inPlace(pod: Pod, place: Place | undefined): Pod {
  const { metadata, spec } = pod;
  if (place === undefined || spec === undefined) return pod;
  const otherGates = listed(spec.schedulingGates).filter(({ name }) => name !== ADMISSION_GATE);
  return {
    ...pod,
    metadata: {
      ...metadata,
      labels: {
        ...metadata.labels,
        [QUEUE_LABEL]: place.queue,
        [`${KUEUE}/managed`]: 'true',
        [`${KUEUE}/pod-group-name`]: place.group,
      },
      annotations: {
        ...metadata.annotations,
        [PLACE]: JSON.stringify(place),
        [TOTAL_COUNT]: String(sizeOf(place)),
        [ROLE_HASH]: place.role,
        // The quota of a pod that has ended is kept for its successor.
        [`${KUEUE}/pod-group-serving`]: 'true',
        // Without this, a finalizer keeps a deleted pod until its successor exists, and that of a validator needs the same name.
        [`${KUEUE}/pod-suspending-parent`]: 'murmuration',
      },
    },
    // Kueue would add the gate itself. But where Kueue is missing, the pod would then run outside of any quota.
    spec: { ...spec, schedulingGates: [...otherGates, { name: ADMISSION_GATE }] },
  };
}
