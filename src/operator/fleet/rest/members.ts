/** Whether validators that come or go need the pods of a fleet. Pure. See ADR 129. */
import { findCondition, isServer, isTrue, NODE_CONDITIONS, REASONS } from '../../../api/index.ts';
import type { NetworkMember } from '../../disruption/world.ts';
import type { ValidatorNode } from '../../kinds.ts';
import { isCordoned } from '../../objects/rest.ts';
import { isCertified, isWanted } from '../../objects/shard.ts';
import { isAsleep, mustStop } from '../../objects/stopped.ts';
import type { FleetWorld } from '../world.ts';

/** Why a fleet must wake or stay awake for a validator of its network, as a sentence. */
export function whyMembersChange(world: FleetWorld, networkMembers: readonly NetworkMember[]): string | undefined {
  const { fleet, members, replicasAtRest = 0 } = world;
  if (members.length < replicasAtRest) return 'One of its validators has to be replaced.';
  if (isServer(fleet.spec.template)) return undefined;
  const validators = networkMembers.map(({ node }) => node).filter((node) => !isServer(node));
  const leaving = validators.find(isHandingOver);
  if (leaving !== undefined) return `${leaving.metadata.name} is not drained yet.`;
  const joining = validators.find(
    (node) => findCondition(node, NODE_CONDITIONS.PodReady)?.reason === REASONS.WaitingForModel,
  );
  return joining && `${joining.metadata.name} has to get the Models.`;
}

/** A cordoned validator that a user has stopped hands nothing over, whoever wakes. */
const isHandingOver = (node: ValidatorNode): boolean =>
  (node.metadata.deletionTimestamp !== undefined || (isCordoned(node) && (isAsleep(node) || !mustStop(node)))) &&
  !isTrue(node, NODE_CONDITIONS.Drained);

/** A fleet must not fall asleep with fewer copies than it is about to have, as after a validator was replaced. */
export function whyCopying({ shards }: FleetWorld): string | undefined {
  const shard = shards
    .filter(isCertified)
    .find(({ status }) => status?.holders?.some((holder) => isWanted(holder) && holder.state !== 'Verified'));
  return shard && `The shard ${shard.metadata.name} is being copied.`;
}
