import { Counter, Histogram, type Registry } from 'prom-client';
import { findCondition, type ModelShardStatus, REASONS } from '../../api/index.ts';
import type { ModelShard } from '../kinds.ts';
import { type Gauges, set } from '../metrics/gauges.ts';
import { progressOf } from '../shard/holders.ts';
import { isOfModel } from './shortage.ts';

/** States of the replicas and chunks of a shard, as label values. */
const REPLICAS = ['wanted', 'available'] as const;
const CHUNKS = ['wanted', 'missing'] as const;
/** Buckets from one second, for a shard of a few chunks, to an hour, for many GiB on a slow connection. */
const REPAIR_SECONDS = [1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1800, 3600];

/**
 * Whether a version cannot be read for want of this shard. One that a user has written only adds copies to those of the Model, unless it
 * keeps a version of its own. The loss of the Model's version is told by the Model.
 */
function isLost(shard: ModelShard, status: ModelShardStatus): boolean {
  const reason = findCondition({ status }, 'Available')?.reason;
  const isUnavailable = reason === REASONS.UnderReplicated && (status.chunks ?? 0) > 0;
  if (shard.spec.versionCid === undefined) return isUnavailable && isOfModel(shard);
  const wasHeld = status.replicatedCid === status.versionCid || (status.holders ?? []).length > 0;
  return reason === REASONS.VersionLost || (isUnavailable && wasHeld);
}

/** Metrics of the copies of models. */
export function shardMetrics(gauges: Gauges, registry: Registry) {
  const replicas = gauges.add({
    name: 'murmuration_shard_replicas',
    formerly: 'murmuration_shard_replicas_count',
    help: 'Replicas of a shard by state: wanted or available.',
    labels: ['namespace', 'shard', 'state'],
  });
  const shardChunks = gauges.add({
    name: 'murmuration_shard_chunks',
    formerly: 'murmuration_shard_chunks_count',
    help: 'Chunks in all replicas of a shard by state: wanted or missing.',
    labels: ['namespace', 'shard', 'state'],
  });
  const lost = gauges.add({
    name: 'murmuration_shard_lost_bool',
    help: "1 if no running validator has all chunks of a Model's own shard, or of one that has kept a pinned version, else 0.",
    labels: ['namespace', 'shard'],
  });
  const stages = gauges.facts(
    {
      name: 'murmuration_stage_holder_info',
      help: 'Always 1: a validator has loaded the stage of this shard, which has these layers.',
    },
    ['namespace', 'shard'],
    ['layers', 'validator'],
  );
  const repairs = new Counter({
    name: 'murmuration_shard_repairs_total',
    help: 'Repairs of shards that have lost copies, by phase: begun or done.',
    labelNames: ['namespace', 'phase'],
    registers: [registry],
  });
  const repairSeconds = new Histogram({
    name: 'murmuration_shard_repair_seconds',
    help: 'Time from the detection of a lost copy until all replicas are complete again.',
    labelNames: ['namespace'],
    buckets: REPAIR_SECONDS,
    registers: [registry],
  });
  return {
    /** Called after each reconcile of a ModelShard. */
    observeShard(shard: ModelShard, status: ModelShardStatus): void {
      const { metadata, spec } = shard;
      const labels = { namespace: metadata.namespace ?? '', shard: metadata.name };
      replicas.set({ ...labels, state: 'wanted' }, spec.replicas);
      set(replicas, { ...labels, state: 'available' }, status.availableReplicas);
      lost.set(labels, Number(isLost(shard, status)));
      const layers = spec.layers === undefined ? '' : `${spec.layers.from}-${spec.layers.to - 1}`;
      stages.set(
        labels,
        (status.stage?.loadedBy ?? []).map((validator) => ({ layers, validator })),
      );
      const { held, wanted } = progressOf(status.holders ?? [], { replicas: spec.replicas, chunks: status.chunks });
      shardChunks.set({ ...labels, state: 'wanted' }, wanted);
      shardChunks.set({ ...labels, state: 'missing' }, wanted - held);
    },
    /** Called when the status of a ModelShard was written. @param now unix ms */
    observeRepair(
      { metadata: { namespace = '' } }: ModelShard,
      before: ModelShardStatus['repair'],
      after: ModelShardStatus['repair'],
      now: number,
    ): void {
      if (before === undefined && after !== undefined) repairs.inc({ namespace, phase: 'begun' });
      if (before === undefined || after !== undefined) return;
      repairs.inc({ namespace, phase: 'done' });
      repairSeconds.observe({ namespace }, Math.max(0, now - Date.parse(before.since)) / 1000);
    },
    /** Removes the series of a deleted shard. */
    forgetShard({ metadata }: ModelShard): void {
      const labels = { namespace: metadata.namespace ?? '', shard: metadata.name };
      stages.set(labels, []);
      lost.remove(labels);
      for (const state of REPLICAS) replicas.remove({ ...labels, state });
      for (const state of CHUNKS) shardChunks.remove({ ...labels, state });
    },
  };
}

export type ShardMetrics = ReturnType<typeof shardMetrics>;
