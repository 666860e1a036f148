import { isTrained } from '../../api/index.ts';
import { convertedStageBytes, ownStoredBytes } from '../../ml/pipeline/index.ts';
import type { Model, ModelShard } from '../kinds.ts';
import { partOf, type ShardVersion } from './parts.ts';
import type { Retained } from './retained.ts';

/** The version with the files of a Model's pretrained model, once it is stored. */
export function baseOf({ status }: Model): ShardVersion | undefined {
  const base = status?.pretrained?.base;
  return base && { ...base, certifiedAt: 0 };
}

/** What the stage of a shard takes on a volume besides chunks. */
export function convertedBytesOf({ spec: { layers } }: ModelShard, { spec, status }: Model): number {
  const base = status?.pretrained?.base;
  return layers && base?.sizes ? convertedStageBytes(spec, { ...base, sizes: base.sizes }, layers) : 0;
}

/** Size of one replica of a shard for all versions that must be kept. Without a pipeline its base adds nothing, since every validator has that. */
export function replicaBytes(
  shard: ModelShard,
  model: Model,
  version: ShardVersion | undefined,
  retained: Retained,
): number {
  const base = baseOf(model);
  const bytes = version === undefined ? (shard.status?.bytes ?? 0) : partOf(shard, version).bytes;
  const ofBase = base && model.spec.pipeline ? partOf(shard, base).bytes + convertedBytesOf(shard, model) : 0;
  if (base !== undefined && version?.cid === base.cid) return ofBase;
  if (shard.spec.versionCid !== undefined) return bytes;
  return bytes * (model.spec.versions.keep + retained.versions) + ofBase;
}

/** What one replica of a shard takes for earlier versions, at most. Holders give these up if they need the room. */
export const historyBytes = ({ spec }: Model, retained: Retained): number =>
  retained.earlierChunks * spec.shards.chunkBytes;

/** Bytes that each validator needs besides its shards. */
export interface Room {
  /** For the next version of any model. */
  readonly reserve: number;
  /** For what all validators keep of pretrained models. */
  readonly folders: number;
}

export function roomOf(models: readonly Model[]): Room {
  const trained = models.filter(({ spec }) => isTrained(spec));
  const whole = models.filter(({ spec }) => spec.pipeline === undefined);
  const ofSplits = models.map(({ spec, status }) => {
    const base = status?.pretrained?.base;
    return base?.sizes ? ownStoredBytes(spec, { ...base, sizes: base.sizes }) : 0;
  });
  const bases = new Map(whole.flatMap((model) => baseOf(model) ?? []).map(({ cid, bytes }) => [cid, bytes]));
  return {
    reserve: Math.max(0, ...trained.map(({ status }) => status?.version?.bytes ?? 0)),
    folders: [...bases.values(), ...ofSplits].reduce((sum, bytes) => sum + bytes, 0),
  };
}
