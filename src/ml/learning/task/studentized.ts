/**
 * The bootstrap-t interval (Efron and Tibshirani, 1993, chapter 12). Rows that happen to lack the largest errors show both a low mean and a
 * low spread. This interval allows for that, and reaches further to the side where such errors would move the statistic. Pure and seeded.
 */
import { seeded } from '../../../lib/base/index.ts';
import { blocksOf, type Interval, intervalsOf, type RowSums, type Statistic, totalOf } from './bootstrap.ts';
import type { Groups } from './scored-rows.ts';

const SEED = 2;
const [SUM, SQUARES] = [0, 1];

/** Undefined if the rows do not give one. */
export function studentizedIntervalOf(summed: RowSums, statistic: Statistic, groups?: Groups): Interval | undefined {
  const total = totalOf(summed);
  const blocks = blocksOf(summed, groups, seeded(SEED));
  const { length } = blocks;
  // The jackknife: the influence of a block is how much the statistic falls without it.
  const without = blocks.map((block) => statistic(total.map((sum, at) => sum - (block[at] as number))));
  const mean = without.reduce((sum, value) => sum + value, 0) / length;
  const influences: RowSums = {
    rows: length,
    size: 2,
    add(block, sums) {
      const influence = mean - (without[block] as number);
      sums[SUM] = (sums[SUM] as number) + influence;
      sums[SQUARES] = (sums[SQUARES] as number) + influence ** 2;
    },
  };
  const standardError = Math.sqrt(((totalOf(influences)[SQUARES] as number) * (length - 1)) / length);
  const [t] = intervalsOf(influences, [(sums) => tStatisticOf(sums, length)]);
  const value = statistic(total);
  return t && { low: value - t.high * standardError, high: value - t.low * standardError };
}

/** The mean of some values, divided by its standard error. NaN if they are all equal. */
function tStatisticOf(sums: Float64Array, length: number): number {
  const [sum, squares] = [sums[SUM] as number, sums[SQUARES] as number];
  const spread = squares - sum ** 2 / length;
  return spread > 1e-9 * squares ? sum / Math.sqrt((spread * length) / (length - 1)) : Number.NaN;
}
