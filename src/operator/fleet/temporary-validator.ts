/**
 * A deleted validator has its name until it is gone, so it cannot hand its chunks to its own successor. If no other is left to take
 * them, the fleet adds one for that time. Pure. See ADR 129.
 *
 *     flock-0 is deleted -> flock-1 is added, and copies -> flock-0 is replaced -> flock-1 is deleted, and hands the chunks back
 */
import { findCondition, isTrue, NODE_CONDITIONS, nodeName, REASONS } from '../../api/index.ts';
import { keyOf } from '../../lib/kube/index.ts';
import { servingBlocker } from '../disruption/serving-guard.ts';
import { ValidatorNode } from '../kinds.ts';
import { TEMPORARY } from '../labels.ts';
import { isTemporary } from '../objects/ordinals.ts';
import { hasRun } from '../objects/rest.ts';
import { type Action, deletion } from '../reconcile/action.ts';
import { asTemporary, stateOf, wantedNode } from './member-state.ts';
import { isWanted, rolloutOf } from './upgrade/rollout.ts';
import type { FleetWorld } from './world.ts';

export function planTemporary(world: FleetWorld): readonly Action[] {
  const { fleet, members } = world;
  if (fleet.spec.replicas === 0) return [];
  const { goalOfNew } = rolloutOf(world);
  const member = members.find(({ node }) => isTemporary(node) && !isDeleted(node));
  if (member === undefined)
    return lacksHeir(world) ? [application(wantedNode(world, freeOrdinal(world), goalOfNew).object)] : [];
  const { node } = member;
  // The fleet has been scaled up meanwhile. The deleted validators rely on the mark until they are gone.
  if (isWanted(fleet, node)) {
    if (members.some((one) => isDeleted(one.node))) return [];
    const patch = { metadata: { annotations: { [TEMPORARY]: null } } };
    return [{ do: 'patch', kind: ValidatorNode, key: keyOf(node), patch }];
  }
  // A cordon, as in a scale-down, would never end in a fleet with fewer validators than `shards.replicas`.
  if (isRelieved(world, node)) return [deletion(ValidatorNode, node)];
  const { current, wanted } = stateOf(world, member, goalOfNew);
  return current ? [] : [application(wanted)];
}

const isDeleted = ({ metadata }: ValidatorNode): boolean => metadata.deletionTimestamp !== undefined;

const application = (node: ValidatorNode): Action => ({
  do: 'apply',
  kind: ValidatorNode,
  object: asTemporary(node),
});

/** Whether a deleted validator has a last copy, and the fleet neither has nor is about to create one that takes chunks. */
const lacksHeir = ({ fleet, members }: FleetWorld): boolean =>
  members.every(({ node }) => isDeleted(node) || node.spec.cordon) &&
  members.some(({ node }) => findCondition(node, NODE_CONDITIONS.Drained)?.reason === REASONS.LastCopy) &&
  members.filter(({ node }) => isWanted(fleet, node)).length === fleet.spec.replicas;

function freeOrdinal({ fleet, members, taken }: FleetWorld): number {
  const names = new Set([...taken, ...members.map(({ node }) => node.metadata.name)]);
  let ordinal = fleet.spec.ordinals.start + fleet.spec.replicas;
  while (names.has(nodeName(fleet.metadata.name, ordinal))) ordinal += 1;
  return ordinal;
}

/** One ready successor is enough, since the last one may need the GPU that the temporary validator has. */
function isRelieved(world: FleetWorld, temporary: ValidatorNode): boolean {
  const { states } = rolloutOf(world);
  const successors = states.filter(({ node }) => !node.spec.cordon);
  if (states.length < world.fleet.spec.replicas || successors.length === 0) return false;
  if (!hasRun(temporary)) return true;
  return (
    successors.some(({ node }) => isTrue(node, NODE_CONDITIONS.Ready)) &&
    servingBlocker(world, temporary.metadata.name) === undefined
  );
}
