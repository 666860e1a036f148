import { findCondition, isTrue, type ModelShardStatus, REASONS, SHARD_CONDITIONS } from '../../api/index.ts';
import type { EventNote } from '../../lib/kube/index.ts';
import { conditionEvents } from '../reconcile/condition-events.ts';

/** Events for a ModelShard whose status changes. */
export function shardEvents(before: ModelShardStatus | undefined, next: ModelShardStatus): readonly EventNote[] {
  return [
    ...conditionEvents(['Available', 'FullyReplicated'], before?.conditions, next.conditions),
    ...tooFewValidators(before, next),
    ...repaired(before, next),
  ];
}

/**
 * A shard is UnderReplicated from the moment it is made until its first version is copied, which needs no event. If there
 * are too few validators to ever copy it, this warns as soon as there is a version.
 */
function tooFewValidators(before: ModelShardStatus | undefined, next: ModelShardStatus): readonly EventNote[] {
  if (!isShort(next) || isShort(before) || isTrue({ status: before }, SHARD_CONDITIONS.FullyReplicated)) return [];
  const note = findCondition({ status: next }, SHARD_CONDITIONS.Ready)?.message ?? '';
  return [{ type: 'Warning', reason: REASONS.UnderReplicated, action: 'Observe', note }];
}

const isShort = (status: ModelShardStatus | undefined): boolean =>
  status?.versionCid !== undefined &&
  findCondition({ status }, SHARD_CONDITIONS.Ready)?.reason === REASONS.UnderReplicated;

function repaired(before: ModelShardStatus | undefined, next: ModelShardStatus): readonly EventNote[] {
  if (before?.repair === undefined || next.repair !== undefined || next.versionCid === undefined) return [];
  const note = `${next.availableReplicas} validators hold every chunk again after the loss of ${before.repair.lost.join(', ')}.`;
  return [{ type: 'Normal', reason: 'Repaired', action: 'Observe', note }];
}
