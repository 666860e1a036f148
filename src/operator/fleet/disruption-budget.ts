import { findCondition, isTrue, maxUnavailableOf, REASONS, SHARD_CONDITIONS } from '../../api/index.ts';
import { controllerOf, difference, PodDisruptionBudget } from '../../lib/kube/index.ts';
import { disruptionsAllowed } from '../disruption/votes.ts';
import type { ModelShard } from '../kinds.ts';
import { isUnschedulable } from '../objects/pod.ts';
import { isCertified, isWanted } from '../objects/shard.ts';
import { mustStop } from '../objects/stopped.ts';
import type { Action } from '../reconcile/action.ts';
import { adoption } from '../reconcile/action.ts';
import { isRestored } from './adoption.ts';
import { buildDisruptionBudget } from './children/disruption-budget.ts';
import type { FleetMember, FleetWorld } from './world.ts';

/**
 * The PodDisruptionBudget of a fleet, which evictions and `kubectl drain` respect. It allows updateStrategy.maxUnavailable
 * disruptions at once, but fewer if a shard could lose its last live copy while another validator could still take one, or if
 * all fleets of the network together could lose more than a third of the voting weight.
 * (Invariants: test/unit/operator/fleet/disruption-budget.test.ts.)
 */
export function planBudget(world: FleetWorld): readonly Action[] {
  const { fleet, budget } = world;
  const object = buildDisruptionBudget(fleet, minAvailable(world));
  if (budget === undefined) return [{ do: 'create', kind: PodDisruptionBudget, object }];
  if (budget.metadata.deletionTimestamp !== undefined) return [];
  if (isRestored(budget, fleet)) return [adoption(PodDisruptionBudget, budget, fleet)];
  // A budget that a user created under this name is left as it is.
  if (controllerOf(budget)?.uid !== fleet.metadata.uid) return [];
  return difference(object, budget) === undefined ? [] : [{ do: 'apply', kind: PodDisruptionBudget, object }];
}

/** Validators of the fleet that must stay up. */
export function minAvailable(world: FleetWorld): number {
  const counted = world.members.filter((member) => isCounted(world, member)).length;
  return Math.max(0, counted - allowed(world));
}

/** A validator that cannot be scheduled and holds no chunks does not count, so that it does not block the next eviction. */
function isCounted({ shards }: FleetWorld, { node, pod }: FleetMember): boolean {
  if (node.metadata.deletionTimestamp !== undefined || (mustStop(node) && pod === undefined)) return false;
  return !isUnschedulable(pod) || shards.some((shard) => holds(shard, node.metadata.name));
}

const holds = ({ status }: ModelShard, node: string): boolean =>
  status?.holders?.some((holder) => holder.node === node) ?? false;

/** How many validators may be disrupted at once. */
function allowed({ fleet, members, shards, isCordoned, spares, electorate }: FleetWorld): number {
  const all = members.map(({ node }) => node.metadata.name);
  const cordoned = all.filter(isCordoned);
  // While nodes are cordoned, only the pods on them are evicted.
  const atRisk = cordoned.length > 0 ? cordoned : all;
  const counted = shards.filter((shard) => isCertified(shard) && atRisk.some((node) => holds(shard, node)));
  return Math.min(
    maxUnavailableOf(fleet.spec),
    disruptionsAllowed(electorate(), fleet.metadata.name),
    ...counted.map((shard) => spareOf(shard, spares)),
  );
}

/**
 * How many live copies of a shard may be lost at once. The last one may be evicted only if there is no other place for it, since
 * waiting would not help then.
 */
function spareOf(shard: ModelShard, spares: FleetWorld['spares']): number {
  const { replicas } = shard.spec;
  const { availableReplicas = 0, holders = [] } = shard.status ?? {};
  // While a new version is copied, few copies are complete, but FullyReplicated stays True.
  const live = isTrue(shard, SHARD_CONDITIONS.FullyReplicated)
    ? Math.max(replicas, availableReplicas)
    : availableReplicas;
  if (live !== 1) return Math.max(1, live - 1);
  const wanted = new Set(holders.filter(isWanted).map(({ node }) => node));
  const isFull = findCondition(shard, SHARD_CONDITIONS.Ready)?.reason === REASONS.CapacityExceeded;
  return !isFull && [...spares()].some((node) => !wanted.has(node)) ? 0 : 1;
}
