/** Which chunks a shard consists of. Pure. */
import { shardRange } from '../../network/chunks/index.ts';
import type { Report } from '../../network/overlay/index.ts';
import type { ModelShard } from '../kinds.ts';
import { heldOf } from './held-chunks.ts';

/** A version that a shard is a part of. */
export interface ShardVersion {
  readonly cid: string;
  readonly chunks: number;
  readonly bytes: number;
  /** Unix ms. */
  readonly certifiedAt: number;
  /** Where the shards of a pretrained model are cut. Only a base has it. */
  readonly layerStarts?: readonly number[];
  /** The base of a trained version, if the shard holds that too. */
  readonly base?: ShardVersion;
}

/** The chunks that a shard has of one version. */
export interface Part {
  readonly version: ShardVersion;
  readonly firstChunk: number;
  readonly chunks: number;
  /** Approximate. */
  readonly bytes: number;
}

export function partOf({ spec }: ModelShard, version: ShardVersion): Part {
  const [from, to] = shardRange(version.chunks, spec.index, spec.of, version.layerStarts, spec.layers);
  const bytes = version.chunks === 0 ? 0 : Math.round((version.bytes * (to - from)) / version.chunks);
  return { version, firstChunk: from, chunks: to - from, bytes };
}

/** The parts of a version and of its base. A trained version is of no use without its base, so a copy is complete only with both. */
export const partsOf = (shard: ModelShard, version: ShardVersion): readonly Part[] =>
  [version, version.base ?? []].flat().map((one) => partOf(shard, one));

/** The size of one copy of a shard. */
export function sizeOf(shard: ModelShard, version: ShardVersion): Pick<Part, 'chunks' | 'bytes'> {
  const parts = partsOf(shard, version);
  const sum = (field: 'chunks' | 'bytes'): number => parts.reduce((total, part) => total + part[field], 0);
  return { chunks: sum('chunks'), bytes: sum('bytes') };
}

/** How many chunks of a shard a validator reports. */
export const reportedChunks = (report: Report, shard: ModelShard, version: ShardVersion): number =>
  partsOf(shard, version).reduce((sum, { version: { cid, chunks: all }, firstChunk, chunks }) => {
    const held = heldOf(report, cid);
    // A report with another number of chunks is about a different division of the bytes, and cannot be used.
    return sum + (held?.chunks === all ? held.count(firstChunk, firstChunk + chunks) : 0);
  }, 0);
