import { isTraining } from '../../api/index.ts';
import type { Model, ModelShard } from '../kinds.ts';
import { partOf, type ShardVersion } from './parts.ts';
import type { Retained } from './retained.ts';

/** The version with the files of a Model's pretrained model, once it is stored. */
export function baseOf({ status }: Model): ShardVersion | undefined {
  const base = status?.pretrained?.base;
  return base && { ...base, certifiedAt: 0 };
}

/** Size of one replica of a shard for all versions that are kept. A base counts for each Model that has it, since their holders differ. */
export function replicaBytes(
  shard: ModelShard,
  model: Model,
  version: ShardVersion | undefined,
  retained: Retained,
): number {
  const base = baseOf(model);
  const bytes = version === undefined ? (shard.status?.bytes ?? 0) : partOf(shard, version).bytes;
  if (shard.spec.versionCid !== undefined || (base !== undefined && version?.cid === base.cid)) return bytes;
  return bytes * (model.spec.versions.keep + retained.versions) + (base === undefined ? 0 : partOf(shard, base).bytes);
}

/** Bytes that each validator needs besides its shards. */
export interface Room {
  /** For the next version of any model. */
  readonly reserve: number;
  /** For the files of all pretrained models. */
  readonly folders: number;
}

export function roomOf(models: readonly Model[]): Room {
  const trained = models.filter(({ spec }) => isTraining(spec));
  const bases = new Map(models.flatMap((model) => baseOf(model) ?? []).map(({ cid, bytes }) => [cid, bytes]));
  return {
    reserve: Math.max(0, ...trained.map(({ status }) => status?.version?.bytes ?? 0)),
    folders: [...bases.values()].reduce((sum, bytes) => sum + bytes, 0),
  };
}
