/**
 * Keeps Kueue from evicting a group that works. Pure. See ADR 133.
 *
 * Kueue's `waitForPodsReady` evicts a group that lacks a pod, or has one that is not ready. Validators and training pods need only a
 * majority. While they have one, their annotations make Kueue look at the ready pods alone. The quota of the group stays the same.
 */
import { keyOf, Pod } from '../../lib/kube/index.ts';
import { isPodReady, isPodTerminal, isPresent } from '../objects/pod.ts';
import type { Action } from '../reconcile/action.ts';
import { awaitsAdmission, KUEUE, type Place, placeOf, ROLE_HASH, sizeOf, TOTAL_COUNT } from './queued-pod.ts';

/** Annotation on a pod: its {@link Standing}, unless that is `strict`. The operator caches no annotations of Kueue. */
const STANDING = 'murmuration.dev/pod-group-standing';

/** How a pod counts when Kueue asks whether its group is ready. */
type Standing =
  /** As it was created: the group needs a ready pod in each place. */
  | 'strict'
  /** It is ready, and the group may have vacant places. */
  | 'counted'
  /** It is not ready, and Kueue overlooks it. It keeps its place. */
  | 'excused';

/** Whether the pod runs, or is free to start. */
const isActive = (pod: Pod): boolean => isPresent(pod) && !isPodTerminal(pod) && !awaitsAdmission(pod);

/**
 * The groups with a ready pod, if most active pods are ready. Others are left to Kueue, so that it takes its quota back from pods that
 * cannot work, and finds all pods of a group that it preempts.
 */
function workingGroups(pods: readonly Pod[]): ReadonlySet<string> {
  const active = pods.filter(isActive);
  const ready = active.filter(isPodReady);
  return new Set(2 * ready.length > active.length ? ready.flatMap((pod) => placeOf(pod)?.group ?? []) : []);
}

/** Patches that restart no pod. @param pods all of a fleet or a Model, also those that are being deleted */
export function planStandings(pods: readonly Pod[]): readonly Action[] {
  const working = workingGroups(pods);
  return pods.flatMap((pod): readonly Action[] => {
    const place = placeOf(pod);
    if (place === undefined || sizeOf(place) === 1 || awaitsAdmission(pod)) return [];
    const standing = !working.has(place.group) ? 'strict' : isPodReady(pod) ? 'counted' : 'excused';
    const { annotations, resourceVersion } = pod.metadata;
    if ((annotations?.[STANDING] ?? 'strict') === standing) return [];
    // The version keeps the patch from a successor of the same name.
    const metadata = { resourceVersion, ...metadataOf(place, standing) };
    return [{ do: 'patch', kind: Pod, key: keyOf(pod), patch: { metadata } }];
  });
}

function metadataOf(place: Place, standing: Standing): object {
  const isStrict = standing === 'strict';
  return {
    annotations: {
      [STANDING]: isStrict ? null : standing,
      // Once the Workload exists, this is only the least number of pods with which the group is ready.
      [TOTAL_COUNT]: String(isStrict ? sizeOf(place) : 1),
      // Kueue leaves out a pod whose role the Workload does not have.
      [ROLE_HASH]: standing === 'excused' ? 'excused' : place.role,
    },
    // If the Workload is deleted, Kueue would make a new one of size 1, too small for the successors. An index beyond the count prevents that.
    labels: { [`${KUEUE}/pod-group-pod-index`]: isStrict ? null : '1' },
  };
}

/** Says so if a timeout of Kueue is running against these pods of a fleet or a Model. */
export function evictionWarning(pods: readonly Pod[]): string | undefined {
  const working = workingGroups(pods);
  const [group] = pods
    .flatMap((pod) => (isActive(pod) && !isPodReady(pod) ? (placeOf(pod)?.group ?? []) : []))
    .filter((name) => !working.has(name))
    .toSorted();
  if (group === undefined) return undefined;
  return (
    `Unless more pods become ready, Kueue may stop all of group ${group}, by default after 30 minutes. ` +
    'If they need longer, raise its waitForPodsReady.timeout.'
  );
}
