/** Counts the chunks that shards assign to a validator, and those of them that it reports. Pure. */
import type { ValidatorNodeStatus } from '../../api/index.ts';
import { shardRange } from '../../network/chunks/index.ts';
import type { Report } from '../../network/overlay/index.ts';
import type { ModelShard } from '../kinds.ts';
import { heldOf } from '../shard/held-chunks.ts';

interface Count {
  readonly assigned: number;
  readonly held: number;
  /** Of the held chunks. */
  readonly bytes: number;
}

const bytesOf = (held: number, chunks: number, bytes: number): number =>
  chunks === 0 ? 0 : Math.round((bytes * held) / chunks);

/** The chunks of the shard's current version, without those of a base. */
function countTrained({ spec, status }: ModelShard, report: Report): Count {
  const { versionCid, chunks = 0, bytes = 0, base } = status ?? {};
  const assigned = chunks - (base?.chunks ?? 0);
  const map = versionCid === undefined || assigned === 0 ? undefined : heldOf(report, versionCid);
  const held = map?.count(...shardRange(map.chunks, spec.index, spec.of)) ?? 0;
  return { assigned, held, bytes: bytesOf(held, assigned, bytes - (base?.bytes ?? 0)) };
}

/** Models with the same base share its chunks on a volume, so each chunk counts once. */
function countBases(shards: readonly ModelShard[], report: Report): readonly Count[] {
  const parts = shards.flatMap(({ status }) => status?.base ?? []).sort((a, b) => a.firstChunk - b.firstChunk);
  const countedUpTo = new Map<string, number>();
  return parts.map(({ cid, firstChunk, chunks, bytes }) => {
    const from = Math.max(firstChunk, countedUpTo.get(cid) ?? 0);
    const to = Math.max(from, firstChunk + chunks);
    countedUpTo.set(cid, to);
    const held = heldOf(report, cid)?.count(from, to) ?? 0;
    return { assigned: to - from, held, bytes: bytesOf(held, chunks, bytes) };
  });
}

export function countChunks(shards: readonly ModelShard[], report: Report): NonNullable<ValidatorNodeStatus['chunks']> {
  const counts = [...shards.map((shard) => countTrained(shard, report)), ...countBases(shards, report)];
  const sum = (field: keyof Count): number => counts.reduce((total, count) => total + count[field], 0);
  const [held, assigned] = [sum('held'), sum('assigned')];
  return { held, assigned, bytes: sum('bytes'), summary: `${held}/${assigned}` };
}
