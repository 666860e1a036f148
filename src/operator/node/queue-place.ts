/** The group in which a validator with `spec.queue` gets its pod. Pure. */

import { isServer, nodeName } from '../../api/index.ts';
import type { Pod } from '../../lib/kube/index.ts';
import type { ValidatorFleet, ValidatorNode } from '../kinds.ts';
import { CORDONED_BY_FLEET } from '../labels.ts';
import { wantedOrdinals } from '../objects/ordinals.ts';
import { runsToHandOver } from '../objects/rest.ts';
import { mustStop } from '../objects/stopped.ts';
import { type Applicant, placesOf } from '../queue/groups.ts';
import { awaitsAdmission, type Place, roleOf } from '../queue/queued-pod.ts';
import { buildPod, type PodSetting } from './children/pod.ts';

interface Member {
  readonly node: ValidatorNode;
  readonly pod: Pod | undefined;
}

/** The fleet of a validator, with all its validators. */
export interface Siblings {
  readonly fleet: ValidatorFleet;
  readonly members: readonly Member[];
}

/** Whether the validator has yet to be admitted by its queue. */
export const needsPlace = ({ node, pod }: Member): boolean =>
  node.spec.queue !== undefined && !mustStop(node) && (pod === undefined || awaitsAdmission(pod));

/** All waiting validators of a fleet ask with the same objects of the cache, so their places are computed once. */
const lastPlaces = new WeakMap<object, { members: readonly Member[]; places: ReadonlyMap<string, Place> }>();

const areSame = (a: readonly Member[], b: readonly Member[]): boolean =>
  a.length === b.length && a.every(({ node, pod }, index) => node === b[index]?.node && pod === b[index].pod);

/** Servers need no quorum. Each is admitted alone, so an autoscaler can add one or give its quota back. */
export function placeOfNode(own: Member, siblings: Siblings | undefined, setting: PodSetting): Place | undefined {
  const together = isServer(own.node) ? undefined : siblings;
  const members = together?.members ?? [own];
  const owner = together?.fleet ?? own.node;
  const last = lastPlaces.get(owner);
  if (last !== undefined && areSame(last.members, members)) return last.places.get(own.node.metadata.name);
  const places = placesOf({
    owner: owner.metadata,
    applicants: members.flatMap((member) => applicantOf(member, setting) ?? []),
    pods: members.flatMap(({ pod }) => pod ?? []),
    isComplete: together === undefined || hasAllValidators(together),
  });
  lastPlaces.set(owner, { members, places });
  return places.get(own.node.metadata.name);
}

/** A fleet creates and wakes its validators one by one. */
function hasAllValidators({ fleet, members }: Siblings): boolean {
  const settled = members.filter(({ node }) => !mustStop(node) || node.metadata.deletionTimestamp !== undefined);
  const names = new Set(settled.map(({ node }) => node.metadata.name));
  return wantedOrdinals(fleet).every((ordinal) => names.has(nodeName(fleet.metadata.name, ordinal)));
}

/** No role depends on the setting. */
const ANY_SETTING: PodSetting = { image: '', authority: '', sources: [], claims: new Set() };

/** Whether a validator's pod with this spec could not take the place of its present one in a group. */
export function needsOtherQuota(node: ValidatorNode, spec: ValidatorNode['spec']): boolean {
  if (spec.queue === undefined) return false;
  const [present, next] = [node, { ...node, spec }].map((one) =>
    roleOf(buildPod(one, ANY_SETTING), one.spec.queue ?? ''),
  );
  return present !== next;
}

/** Equal specs in the cache are the same object, so the role is computed once for a whole fleet. */
const roles = new WeakMap<ValidatorNode['spec'], string>();

function applicantOf({ node, pod }: Member, setting: PodSetting): Applicant | undefined {
  const { metadata, spec } = node;
  if (spec.queue === undefined || mustStop(node)) return undefined;
  if (metadata.deletionTimestamp !== undefined && !runsToHandOver(node)) return undefined;
  // A paused validator gets no new pod, so a new group with it would never be complete.
  if (spec.paused) return undefined;
  const role = roles.get(spec) ?? roleOf(buildPod(node, setting), spec.queue);
  roles.set(spec, role);
  const isSurplus = metadata.annotations?.[CORDONED_BY_FLEET] !== undefined || runsToHandOver(node);
  return { name: metadata.name, queue: spec.queue, role, pod, startsAlone: isSurplus };
}
