import { modelUid, namedVersions, withVersionCids } from '../../api/index.ts';
import { shardRange } from '../../network/chunks/index.ts';
import type { Report } from '../../network/overlay/index.ts';
import type { Model, ModelShard } from '../kinds.ts';
import { type Held, heldOf } from './held-chunks.ts';

/** A shard's part of the versions that stay replicated besides the newest one. */
export interface Retained {
  /** Number of these versions, without the earlier ones, which holders may give up. */
  readonly versions: number;
  /** Number of their chunks that some validator has. Nobody waits for the others. */
  readonly chunks: number;
  /** How many of these belong to earlier versions. */
  readonly earlierChunks: number;
  /** How many chunks a validator does not report, and is going to fetch. */
  lackedBy(report: Report): number;
}

/** The chunks of one version that belong to a shard. */
interface Part {
  readonly cid: string;
  /** Number of chunks of the whole version. */
  readonly size: number;
  /** Those that some validator has. */
  readonly existing: readonly number[];
}

/** CIDs of the best and the served version, and of those that the spec names, unless they are the newest or the base. */
export function retainedCids({ spec, status }: Model): readonly string[] {
  const cids = [
    status?.bestVersion?.cid,
    status?.servedVersion?.cid,
    ...(status?.versions ?? []).flatMap(({ cid, roles }) => (roles?.includes('served') ? cid : [])),
    ...namedVersions(withVersionCids(spec, status)),
  ];
  const inShards = [status?.version?.cid, status?.pretrained?.base?.cid];
  return [...new Set(cids)].filter((cid) => cid !== undefined).filter((cid) => !inShards.includes(cid));
}

/** The versions that are kept only as history. */
export function earlierVersions(model: Model): readonly { readonly cid: string; readonly age: number }[] {
  const others = [model.status?.version?.cid, ...retainedCids(model)];
  return (model.status?.versions ?? [])
    .filter(({ cid, roles }) => roles?.includes('earlier') && !others.includes(cid))
    .map(({ cid, age }) => ({ cid, age }));
}

/**
 * What the holders of a shard keep of retained versions. Shards that are pinned to a version have no part in that.
 * @param reports of the validators from which chunks can be fetched, now or after a restart
 */
export function retainedOf({ spec }: ModelShard, model: Model, reports: readonly Report[]): Retained {
  const partOf = (cid: string): readonly Part[] => {
    if (spec.versionCid !== undefined) return [];
    const all = reports.flatMap((report) => heldOf(report, cid) ?? []);
    // Validators that report another number of chunks than most are wrong.
    const [copies = []] = [...Map.groupBy(all, ({ chunks }) => chunks).values()].sort((a, b) => b.length - a.length);
    const size = copies[0]?.chunks;
    if (size === undefined) return [];
    const [from, to] = shardRange(size, spec.index, spec.of);
    const indexes = Array.from({ length: to - from }, (_, at) => from + at);
    return [{ cid, size, existing: indexes.filter((index) => copies.some((held) => has(held, index))) }];
  };
  const required = retainedCids(model).flatMap(partOf);
  const earlier = earlierVersions(model).flatMap(({ cid, age }) => partOf(cid).map((part) => ({ ...part, age })));
  return {
    versions: required.length,
    chunks: chunksOf([...required, ...earlier]),
    earlierChunks: chunksOf(earlier),
    lackedBy(report) {
      const { givenUp = [] } = report.models.find(({ uid }) => uid === modelUid(model)) ?? {};
      // Nobody waits for a holder that has no room for an earlier version, or whose release keeps no history.
      const expected = report.keepsHistory ? earlier.filter(({ age }) => !givenUp.includes(age)) : [];
      return [...required, ...expected].reduce((sum, { cid, size, existing }) => {
        const held = heldOf(report, cid);
        return sum + existing.filter((index) => held?.chunks !== size || !has(held, index)).length;
      }, 0);
    },
  };
}

const chunksOf = (parts: readonly Part[]): number => parts.reduce((sum, { existing }) => sum + existing.length, 0);

const has = (held: Held, index: number): boolean => held.count(index, index + 1) === 1;
