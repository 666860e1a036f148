/** Confidence intervals by the percentile bootstrap, for statistics that are functions of sums over rows. Pure and seeded. */
import { seeded, shuffle } from '../../../lib/base/index.ts';
import { type Resampling, unitsOf } from './resampling.ts';

export const CONFIDENCE = 0.95;
const RESAMPLES = 1000;
const SEED = 1;
/** The number of blocks lies between these. It is lower if each has many sums, so that all have about `MAX_SUMS`. */
const BLOCKS = { fewest: 200, most: 1000 } as const;
const MAX_SUMS = 100_000;

export interface Interval {
  readonly low: number;
  readonly high: number;
}

/** What each row adds to some sums. */
export interface RowSums {
  readonly rows: number;
  /** Number of sums. */
  readonly size: number;
  add(row: number, sums: Float64Array): void;
}

/** NaN or infinite if it is not defined for the rows that were summed up. */
export type Statistic = (sums: Float64Array) => number;

export function totalOf(summed: RowSums): Float64Array {
  const sums = new Float64Array(summed.size);
  for (let row = 0; row < summed.rows; row++) summed.add(row, sums);
  return sums;
}

/** The interval of each statistic; undefined if there is only one block, or if few resamples define the statistic. */
export function intervalsOf(
  blocks: readonly Float64Array[],
  statistics: readonly Statistic[],
): readonly (Interval | undefined)[] {
  const random = seeded(SEED);
  if (blocks.length < 2) return statistics.map(() => undefined);
  const values = statistics.map((): number[] => []);
  const sums = new Float64Array(blocks[0]?.length ?? 0);
  for (let resample = 0; resample < RESAMPLES; resample++) {
    sums.fill(0);
    for (let draw = 0; draw < blocks.length; draw++) {
      const block = blocks[Math.floor(random() * blocks.length)] as Float64Array;
      for (let at = 0; at < sums.length; at++) sums[at] = (sums[at] as number) + (block[at] as number);
    }
    for (const [i, statistic] of statistics.entries()) values[i]?.push(statistic(sums));
  }
  return values.map(middleOf);
}

/**
 * The sums of the blocks that are resampled. Each row, group or period is one, in their order. If there are too many, they are dealt at
 * random into at most 1000 blocks. Random blocks of independent rows are independent too, so the spread is the same. But a million rows
 * are visited once, and not a thousand times.
 */
export function blocksOf(summed: RowSums, resampling: Resampling): readonly Float64Array[] {
  const { units, unitOf } = unitsOf(summed.rows, resampling);
  const affordable = Math.max(BLOCKS.fewest, Math.floor(MAX_SUMS / summed.size));
  const length = Math.min(units, BLOCKS.most, affordable);
  const blocks = Array.from({ length }, () => new Float64Array(summed.size));
  const dealt = new Int32Array(units).map((_, unit) => unit % length);
  if (length < units) shuffle(dealt, seeded(SEED + 1));
  for (let row = 0; row < summed.rows; row++) summed.add(row, blocks[dealt[unitOf(row)] as number] as Float64Array);
  return blocks;
}

/** The range of the values without their tails. */
function middleOf(values: readonly number[]): Interval | undefined {
  const sorted = Float64Array.from(values.filter(Number.isFinite)).sort();
  if (sorted.length < RESAMPLES / 2) return undefined;
  const tail = Math.floor((sorted.length * (1 - CONFIDENCE)) / 2);
  return { low: sorted[tail] as number, high: sorted[sorted.length - 1 - tail] as number };
}
