/** The validators that could take the chunks of one that leaves, but that its shards do not name yet. Pure. See ADR 129. */
import { findCondition, REASONS } from '../../api/index.ts';
import type { ModelShard, ValidatorNode } from '../kinds.ts';
import { hasRun, isAwaited, isAway, isCordoned } from '../objects/rest.ts';
import { isSuspended } from '../objects/stopped.ts';

export interface Heirs {
  /** Those that have no pod on purpose, or have not reported since. The suspended ones come last. */
  readonly away: readonly ValidatorNode[];
  /** Whether some validator can be given shards now. */
  readonly hasCandidates: boolean;
}

/**
 * Undefined unless the validator is deleted or cordoned, and can have something to hand over.
 * @param network its validators, and the names of those that can hold shards. Expensive
 */
export function heirsOf(
  node: ValidatorNode,
  network: () => { readonly validators: readonly ValidatorNode[]; readonly candidates: readonly string[] },
): Heirs | undefined {
  if ((node.metadata.deletionTimestamp === undefined && !isCordoned(node)) || !hasRun(node)) return undefined;
  const { validators, candidates } = network();
  const away = validators
    .filter(({ metadata }) => metadata.uid !== node.metadata.uid && metadata.deletionTimestamp === undefined)
    .filter(isAway)
    .sort((a, b) => Number(isSuspended(a)) - Number(isSuspended(b)));
  return { away, hasCandidates: candidates.length > 0 };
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
