/**
 * Which pods Kueue admits together. Pure. See ADR 121.
 *
 * A group cannot change, so the pods that have to start at the same time form a new one. For example, a fleet of three is one group.
 * When it grows to five, the two new pods are a second group. A pod that is replaced takes the place of its predecessor, and after
 * a time without pods all five are one group.
 */
import type { Pod } from '../../lib/kube/index.ts';
import { isPodTerminal, isPresent } from '../objects/pod.ts';
import { digestOf } from '../reconcile/digest.ts';
import { awaitsAdmission, type Place, placeOf, sizeOf } from './queued-pod.ts';

/** Leaves room for a suffix within the 63 characters of a label. */
const MAX_PREFIX_LENGTH = 54;

/** A validator that needs a pod from a queue: its own, or a training pod. */
export interface Applicant {
  readonly name: string;
  readonly queue: string;
  /** The role of the pod that it would get now. */
  readonly role: string;
  readonly pod: Pod | undefined;
  /** The others do not wait for it. */
  readonly startsAlone?: boolean;
}

export interface Application {
  /** The fleet or the Model, after which its groups are named. */
  readonly owner: { readonly name: string; readonly uid?: string | undefined };
  readonly applicants: readonly Applicant[];
  /** All pods of the owner, also those of validators that no longer apply. */
  readonly pods: readonly Pod[];
  /** False while more applicants are about to come. A group that was formed now could start without a quorum. */
  readonly isComplete: boolean;
}

/** Kueue gives the place of a failed pod to the next one, but not that of a pod that has succeeded. */
const takesPlace = (pod: Pod): boolean => isPresent(pod) && pod.status?.phase !== 'Failed';

/** The groups that have their quota. Kueue removes their gates one by one, so one pod without a gate shows it. */
function admittedGroups(pods: readonly Pod[]): ReadonlyMap<string, Place> {
  const places = pods.flatMap((pod) => (isPresent(pod) && !awaitsAdmission(pod) ? (placeOf(pod) ?? []) : []));
  return new Map(places.map((place) => [place.group, place]));
}

/** The places for which Kueue reserves quota, although no pod has them. */
export function vacanciesOf(pods: readonly Pod[]): readonly Place[] {
  const taken = Map.groupBy(
    pods.filter(takesPlace).flatMap((pod) => placeOf(pod) ?? []),
    ({ group, role }) => `${group} ${role}`,
  );
  return [...admittedGroups(pods).values()]
    .toSorted((a, b) => (a.group < b.group ? -1 : 1))
    .flatMap((place) =>
      Object.entries(place.counts).flatMap(([role, count]) => {
        const length = count - (taken.get(`${place.group} ${role}`)?.length ?? 0);
        return new Array<Place>(Math.max(0, length)).fill({ ...place, role });
      }),
    );
}

/** The place of each applicant that has no admitted pod, by its name. One that has to wait for more applicants has no entry. */
export function placesOf({ owner, applicants, pods, isComplete }: Application): ReadonlyMap<string, Place> {
  const admitted = admittedGroups(pods);
  const hasPod = ({ pod }: Applicant): boolean => pod !== undefined && isPresent(pod) && !isPodTerminal(pod);
  const isQueued = ({ pod }: Applicant): boolean =>
    pod !== undefined && awaitsAdmission(pod) && !admitted.has(placeOf(pod)?.group ?? '');
  const sorted = applicants.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  // A pod that is being replaced keeps its place. It does not lose it to one that waits in the queue.
  const waiting = [...sorted.filter((one) => !hasPod(one)), ...sorted.filter((one) => hasPod(one) && isQueued(one))];

  const places = new Map<string, Place>();
  const vacancies = Map.groupBy(vacanciesOf(pods), ({ role }) => role);
  for (const { name, role } of waiting) {
    const vacancy = vacancies.get(role)?.shift();
    if (vacancy !== undefined) places.set(name, vacancy);
  }
  if (!isComplete) return places;

  const newGroups = Map.groupBy(
    waiting.filter(({ name }) => !places.has(name)),
    ({ name, queue, startsAlone }) => (startsAlone ? `${queue}/${name}` : queue),
  );
  for (const members of newGroups.values()) {
    const group = groupName(owner, members, admitted);
    const byRole = Map.groupBy(members, ({ role }) => role);
    const counts = Object.fromEntries([...byRole].map(([role, { length }]) => [role, length]));
    for (const { name, queue, role } of members) places.set(name, { queue, group, role, counts });
  }
  return places;
}

/** The same members give the same name, whichever of them have their pods already. It is never that of a group that runs. */
function groupName(
  owner: Application['owner'],
  members: readonly Applicant[],
  admitted: ReadonlyMap<string, Place>,
): string {
  const described = members.map(({ name, role }) => `${name} ${role}`).toSorted();
  for (let attempt = 0; ; attempt++) {
    const name = `${owner.name.slice(0, MAX_PREFIX_LENGTH)}-${digestOf([owner.uid, described, attempt]).slice(0, 8)}`;
    if (!admitted.has(name)) return name;
  }
}

/** Whether a pod waits in a group that is out of date. It has never run, so replacing it costs only its position in the queue. */
export const isMisplaced = (pod: Pod, place: Place | undefined): boolean =>
  place !== undefined && awaitsAdmission(pod) && placeOf(pod)?.group !== place.group;

/** What a pod behind the gate of Kueue waits for. */
export function admissionText(pod: Pod): string {
  const place = placeOf(pod);
  if (place === undefined) return 'It starts when its queue in Kueue has quota for it.';
  const whom = sizeOf(place) === 1 ? 'it' : `all ${sizeOf(place)} pods of its group`;
  return (
    `It starts when queue ${place.queue} has quota for ${whom}. See kubectl describe workloads.kueue.x-k8s.io ${place.group} ` +
    `-n ${pod.metadata.namespace}. If that is not found, a pod of the group is missing, or Kueue does not manage the pods of this namespace.`
  );
}
