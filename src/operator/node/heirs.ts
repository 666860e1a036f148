/** The validators that could take the chunks of one that leaves, but that its shards do not name yet. Pure. See ADR 129. */
import { findCondition, isServer, ordinalOf, REASONS } from '../../api/index.ts';
import { controllerOf } from '../../lib/kube/index.ts';
import type { ModelShard, ValidatorFleet, ValidatorNode } from '../kinds.ts';
import { isTemporary } from '../objects/ordinals.ts';
import { hasRun, isAwaited, isAway, isCordoned } from '../objects/rest.ts';
import { isSuspended } from '../objects/stopped.ts';

export interface Heirs {
  /** Those that have no pod on purpose, or have not reported since. The suspended ones come last, and after them those that wait for these. */
  readonly away: readonly ValidatorNode[];
  /** Whether some validator can be given shards now. */
  readonly hasCandidates: boolean;
  /** Only for a deleted validator: the fleet that is going to have validators after it. */
  readonly fleet: { readonly name: string; readonly isSuspended: boolean } | undefined;
  /** The validators that fleets have added while all their others are replaced. The leaving one can be among them. */
  readonly temporary: readonly ValidatorNode[];
}

interface Surroundings {
  /** Those of the network. */
  readonly validators: readonly ValidatorNode[];
  /** The names of those that can hold shards. */
  readonly candidates: readonly string[];
  /** Those of the namespace. */
  readonly fleets: readonly ValidatorFleet[];
}

/**
 * Undefined unless the validator is deleted or cordoned, and can have something to hand over.
 * @param network expensive
 */
export function heirsOf(node: ValidatorNode, network: () => Surroundings): Heirs | undefined {
  if ((node.metadata.deletionTimestamp === undefined && !isCordoned(node)) || !hasRun(node)) return undefined;
  const { validators, candidates, fleets } = network();
  const away = validators
    .filter(({ metadata }) => metadata.uid !== node.metadata.uid && metadata.deletionTimestamp === undefined)
    .filter(isAway)
    .sort((a, b) => rankOf(a) - rankOf(b));
  return {
    away,
    hasCandidates: candidates.length > 0,
    fleet: lastingFleet(node, fleets),
    temporary: validators.filter(isTemporary),
  };
}

const rankOf = (node: ValidatorNode): number =>
  findCondition(node, 'PodReady')?.reason === REASONS.FleetSuspended ? 2 : Number(isSuspended(node));

/** Its own fleet, so that the deletion of a fleet waits for no other. For a single validator, any fleet that does not need its name. */
function lastingFleet(node: ValidatorNode, fleets: readonly ValidatorFleet[]): Heirs['fleet'] {
  if (node.metadata.deletionTimestamp === undefined) return undefined;
  const owner = controllerOf(node);
  const lasting = fleets
    .filter(({ metadata, spec }) => metadata.deletionTimestamp === undefined && spec.replicas > 0)
    .filter(({ spec: { template } }) => template.spec.network === node.spec.network && !isServer(template))
    .filter(({ metadata }) =>
      owner === undefined ? ordinalOf(metadata.name, node.metadata.name) === undefined : owner.uid === metadata.uid,
    )
    .map((fleet) => ({
      name: fleet.metadata.name,
      isSuspended: fleet.spec.suspend === true && findCondition(fleet, 'Ready')?.reason !== REASONS.SuspendRefused,
    }));
  return lasting.find((fleet) => !fleet.isSuspended) ?? lasting[0];
}

/** The heir to wait for while copies lack places. For a last copy, that can also be one that is overdue. */
export const awaitedHeir = (heirs: Heirs | undefined, isLastCopy: boolean, now: number): ValidatorNode | undefined =>
  heirs?.away.find((one) => isLastCopy || isAwaited(one, now));

/** Whether a shard that has no other holder is about to get one. Its status can be from the moment before a fleet woke. */
export function getsHeir(shard: ModelShard, heirs: Heirs | undefined): boolean {
  if (heirs?.hasCandidates !== true || shard.spec.placement.nodeSelector !== undefined) return false;
  const reason = findCondition(shard, 'Ready')?.reason;
  return reason === REASONS.UnderReplicated || reason === REASONS.ScaledToZero;
}
