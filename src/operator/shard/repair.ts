import type { ModelShardStatus } from '../../api/index.ts';
import { type Holder, isWanted } from '../objects/shard.ts';

export type Repair = NonNullable<ModelShardStatus['repair']>;

export interface RepairInput {
  /** Unix ms. */
  readonly now: number;
  /** Holders of the last status. */
  readonly before: readonly Holder[];
  /** The repair in the last status. */
  readonly inProgress: Repair | undefined;
  readonly replicas: number;
  /** Number of complete replicas now. */
  readonly available: number;
  /** Some version was fully replicated once, so that there was something to lose. */
  readonly isPlaced: boolean;
  readonly existing: ReadonlySet<string>;
  readonly failed: ReadonlyMap<string, unknown>;
}

/**
 * The repair in progress. It begins when too few copies are left because a validator is lost, fails storage challenges or was
 * deleted without a drain. It ends when the shard is fully replicated again.
 */
export function nextRepair(input: RepairInput): Repair | undefined {
  const { now, before, inProgress, replicas, available, isPlaced, existing, failed } = input;
  if (!isPlaced || available >= replicas) return undefined;
  const lost = before
    .filter((holder) => isWanted(holder) && (!existing.has(holder.node) || failed.has(holder.node)))
    .map(({ node }) => node);
  if (lost.length === 0) return inProgress;
  const all = [...new Set([...(inProgress?.lost ?? []), ...lost])].sort();
  return { since: inProgress?.since ?? new Date(now).toISOString(), lost: all };
}
