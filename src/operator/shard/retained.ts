import { servingPolicyOf, withVersionCids } from '../../api/index.ts';
import { shardRange } from '../../network/chunks/index.ts';
import type { Report } from '../../network/overlay/index.ts';
import type { Model, ModelShard } from '../kinds.ts';
import { type Held, heldOf } from './held-chunks.ts';

/** A shard's part of the versions that stay replicated besides the newest one. */
export interface Retained {
  /** Number of these versions. */
  readonly versions: number;
  /** Number of their chunks that some validator has. Nobody waits for the others. */
  readonly chunks: number;
  /** How many of these a validator does not report. */
  lackedBy(report: Report): number;
}

/** CIDs of the best, the served and the pinned version, unless they are the newest or the base. */
export function retainedCids({ spec, status }: Model): readonly string[] {
  const policy = servingPolicyOf(withVersionCids(spec, status));
  const cids = [
    status?.bestVersion?.cid,
    status?.servedVersion?.cid,
    policy.kind === 'pinned' ? policy.cid : undefined,
  ];
  const inShards = [status?.version?.cid, status?.pretrained?.base?.cid];
  return [...new Set(cids)].filter((cid) => cid !== undefined).filter((cid) => !inShards.includes(cid));
}

/**
 * What the holders of a shard keep of retained versions. Shards that are pinned to a version have no part in that.
 * @param reports of the validators from which chunks can be fetched, now or after a restart
 */
export function retainedOf({ spec }: ModelShard, model: Model, reports: readonly Report[]): Retained {
  const versions = (spec.versionCid === undefined ? retainedCids(model) : []).flatMap((cid) => {
    const all = reports.flatMap((report) => heldOf(report, cid) ?? []);
    // Validators that report another number of chunks than most are wrong.
    const [copies = []] = [...Map.groupBy(all, ({ chunks }) => chunks).values()].sort((a, b) => b.length - a.length);
    const size = copies[0]?.chunks;
    if (size === undefined) return [];
    const [from, to] = shardRange(size, spec.index, spec.of);
    const indexes = Array.from({ length: to - from }, (_, at) => from + at);
    return [{ cid, size, existing: indexes.filter((index) => copies.some((held) => has(held, index))) }];
  });
  return {
    versions: versions.length,
    chunks: versions.reduce((sum, { existing }) => sum + existing.length, 0),
    lackedBy: (report) =>
      versions.reduce((sum, { cid, size, existing }) => {
        const held = heldOf(report, cid);
        return sum + existing.filter((index) => held?.chunks !== size || !has(held, index)).length;
      }, 0),
  };
}

const has = (held: Held, index: number): boolean => held.count(index, index + 1) === 1;
