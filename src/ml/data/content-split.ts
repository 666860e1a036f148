import { seeded, shuffle } from '../../lib/base/index.ts';
import { rowsWhere, sortedRows, withTemporary } from './row-arrays.ts';
import { allRows, rankOf } from './row-keys.ts';
import type { Rows } from './split.ts';

/** The repeats of a held-out row cannot be trained on. Up to this share of a table is given up so that held-out rows are all different. */
const MAX_UNUSED_SHARE = 0.1;
/** A row counts at most this many times as often as the average one, so that a very frequent row does not fill a set. */
const MAX_WEIGHT = 4;
/** A set that has its rows from this many groups takes no further ones, whose rows would be lost for training. */
export const ENOUGH_GROUPS = 50;

export interface SplitSizes {
  readonly seed: number;
  readonly testRows: number;
  readonly validationRows: number;
}

/** The rows of a table by their use. Repeats of held-out rows may be in none of the sets. */
export interface RowSets {
  readonly test: Rows;
  readonly validation: Rows;
  readonly train: Rows;
}

export interface DivideOptions extends SplitSizes {
  /** Rows with this rank or a higher one may have been trained on. */
  readonly limit: number;
  /** Number of different keys. */
  readonly distinct: number;
  /** Present if the keys are those of groups, or are times. */
  readonly by?: 'group' | 'time' | undefined;
}

const timeBits = new DataView(new ArrayBuffer(8));

/**
 * The rank of a time: the later, the lower. Ranks are whole numbers, but times can be any number. The bits of a positive float64, read
 * as a whole number, have the order of its value, so `size` is the first 52 of them after the sign. These tell dates a millisecond apart.
 * For example, 1 has the size 1023 * 2^41, and 2 has 1024 * 2^41. The times 2, 1, 0 and -1 get the ranks 2^52 - 1024 * 2^41,
 * 2^52 - 1023 * 2^41, 2^52 and 2^52 + 1023 * 2^41.
 * Stored splits refer to these ranks, so they must never change.
 */
function rankOfTime(time: number): number {
  timeBits.setFloat64(0, Math.abs(time));
  const size = timeBits.getUint32(0) * 2 ** 21 + (timeBits.getUint32(4) >>> 11);
  return 2 ** 52 - Math.sign(time) * size;
}

/** How many of the available rows are test rows. If there are too few, both sets shrink by the same factor. */
export function testRowsAmong(available: number, { testRows, validationRows }: SplitSizes): number {
  const share = Math.floor((available * testRows) / (testRows + validationRows));
  return Math.min(available, Math.max(1, share));
}

/**
 * The rows with the lowest ranks are test rows, and the next ones validation rows. Rows with the same key are never in two sets.
 * @returns undefined if nothing would be left to train on
 */
export function divideByRank(
  keys: Float64Array,
  options: DivideOptions,
): (RowSets & { readonly neededLimit: number }) | undefined {
  const { seed, testRows, validationRows, by } = options;
  const rankOfKey = (key: number): number => (by === 'time' ? rankOfTime(key) : rankOf(key, seed));
  // The rows of a group or a time are no repeats, so each has the same chance.
  const choose = (rows: Rows, count: number): Rows =>
    by === undefined ? mostDifferent(rows, keys, count) : rows.slice(0, count);
  const bounds = withTemporary(keys.map(rankOfKey).sort(), (sorted) => boundsOf(sorted, options));
  if (bounds === undefined) return undefined;
  const { cut, limit, neededLimit } = bounds;
  const isBelow = (rank: number) => (row: number) => rankOfKey(keys[row] as number) < rank;
  const [isTest, isHeldOut] = [isBelow(cut), isBelow(limit)];
  return withTemporary(shuffle(allRows({ rows: keys.length }), seeded(seed)), (order) => {
    const heldOut = rowsWhere(order, isHeldOut);
    const validation = rowsWhere(heldOut, (row) => !isTest(row));
    return {
      test: choose(rowsWhere(heldOut, isTest), testRows),
      validation: choose(validation, validationRows),
      train: rowsWhere(order, (row) => !isHeldOut(row)),
      neededLimit,
    };
  });
}

/** Test rows have ranks below `cut`, and validation rows below `limit`. */
function boundsOf(
  sorted: Float64Array,
  options: DivideOptions,
): Record<'cut' | 'limit' | 'neededLimit', number> | undefined {
  const { testRows, validationRows } = options;
  const testEnd = endOfSet(sorted, 0, testRows, options);
  const neededLimit = sorted[endOfSet(sorted, testEnd, validationRows, options)] ?? Number.MAX_SAFE_INTEGER;
  const limit = Math.min(options.limit, neededLimit);
  const available = sorted.findIndex((rank) => rank >= limit);
  if (available < 0) return undefined;
  // The first group or time can have more than the share of the test rows.
  const least = options.by === undefined ? 0 : endOfSet(sorted, 0, 1, options);
  const share = Math.max(least, testRowsAmong(available, options));
  const cut = sorted[sorted[available] === neededLimit ? testEnd : share] as number;
  return { cut, limit, neededLimit };
}

/** Where a set of `wanted` rows ends in the sorted ranks. */
function endOfSet(sorted: Float64Array, start: number, wanted: number, { distinct, by }: DivideOptions): number {
  // The newest rows are the most useful ones to train on, so no more of them are given up than necessary.
  const enough = by === 'time' ? wanted : Math.max(wanted, sorted.length * MAX_UNUSED_SHARE);
  const maxWeight = by === 'time' ? sorted.length : (MAX_WEIGHT * sorted.length) / distinct;
  let end = start;
  for (let different = 0, rows = 0; end < sorted.length && different < wanted && rows < enough; different++) {
    if (by === 'group' && different >= ENOUGH_GROUPS && rows >= wanted) break;
    const first = end;
    while (sorted[end] === sorted[first]) end++;
    rows += Math.min(end - first, maxWeight);
  }
  return end;
}

/** At most `count` of the rows: one of each key, then a second one of each, and so on. */
function mostDifferent(rows: Rows, keys: Float64Array, count: number): Rows {
  if (rows.length <= count) return rows;
  const seen = new Map<number | undefined, number>();
  const turns = rows.map((row) => {
    const turn = seen.get(keys[row]) ?? 0;
    seen.set(keys[row], turn + 1);
    return turn;
  });
  const places = sortedRows(allRows({ rows: rows.length }), turns);
  return places.slice(0, count).map((at) => rows[at] as number);
}
