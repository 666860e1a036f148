import { ChainError } from '../errors.ts';
import { type Filter, type Log, logsIn } from './blocks.ts';
import { Refusal, type Rpc } from './endpoint.ts';

/** The first and the last block. */
export type BlockRange = readonly [from: number, to: number];

/** Older ranges are forgotten, which only repeats work. */
const MAX_RANGES = 256;

/** The blocks that were searched, so that a search can be resumed. */
export class Searched {
  /** In ascending order, with gaps between them. */
  ranges: readonly BlockRange[] = [];

  constructor(ranges: readonly BlockRange[] = []) {
    for (const range of ranges) this.add(range);
  }

  add([from, to]: BlockRange): void {
    if (from > to) return;
    const ends = [from, to, ...this.ranges.filter(([first, last]) => first <= to + 1 && last >= from - 1).flat()];
    this.ranges = [
      ...this.ranges.filter(([, last]) => last < from - 1),
      [Math.min(...ends), Math.max(...ends)] as const,
      ...this.ranges.filter(([first]) => first > to + 1),
    ].slice(-MAX_RANGES);
  }

  /** The newest part of a range that was not searched. */
  newestGap([from, to]: BlockRange): BlockRange | undefined {
    const covering = this.ranges.find(([first, last]) => first <= to && to <= last);
    const end = covering === undefined ? to : covering[0] - 1;
    const before = this.ranges.findLast(([, last]) => last < end)?.[1] ?? -1;
    return end < from ? undefined : [Math.max(from, before + 1), end];
  }
}

export interface SearchOptions {
  readonly from: number;
  readonly to: number;
  readonly maxRequests: number;
  /** These blocks are skipped, and those that are read are added. */
  readonly searched?: Searched;
}

/** The limits of providers are round numbers, so these are tried: 1, 2, 5, 10, 20, and so on. */
const SPANS = Array.from({ length: 10 }, (_, power) => [1, 2, 5].map((digit) => digit * 10 ** power)).flat();
const WIDE_SPAN = 10_000;

/**
 * Reads logs from the last block backwards, in ranges that the endpoint accepts, until `take` returns true.
 * @returns false if that needs more than `maxRequests`
 */
export async function searchLogs(
  rpc: Rpc,
  filter: Filter,
  { from, to, maxRequests, searched = new Searched() }: SearchOptions,
  take: (logs: readonly Log[]) => boolean | Promise<boolean>,
): Promise<boolean> {
  let span = rpc.endpoint.logSpan;
  for (let requests = 0; ; ) {
    const gap = searched.newestGap([from, to]);
    if (gap === undefined) return true;
    if (requests === maxRequests) {
      // The limit may have been a passing error, so the next search tries more.
      rpc.endpoint.logSpan = SPANS.find((it) => it > span) ?? span;
      return false;
    }
    const [first, last] = [Math.max(gap[0], gap[1] - span + 1), gap[1]];
    let logs: Log[];
    try {
      logs = await logsIn(rpc, filter, first, last);
    } catch (error) {
      // Endpoints have no common code for their limits.
      const mayBeLimit = error instanceof Refusal || (error instanceof ChainError && error.reason === 'BadAnswer');
      // A node without a limit may take too long for a wide range, so the next search asks for less.
      if (!mayBeLimit && last - first >= WIDE_SPAN) rpc.endpoint.logSpan = WIDE_SPAN;
      if (!mayBeLimit || first === last) throw error;
      span = SPANS.findLast((it) => it <= last - first) ?? 1;
      continue;
    }
    rpc.endpoint.logSpan = span;
    const isDone = await take(logs);
    searched.add([first, last]);
    if (isDone) return true;
    requests += 1;
  }
}
