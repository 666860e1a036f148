/** How much each block of rows moves a statistic, and what that says about its interval. Pure. */
import type { Statistic } from './bootstrap.ts';

/** Ten periods cannot show how long a stronger correlation lasts. */
const MAX_CORRELATION = 0.7;

const sumOf = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0);
const sumOfPowers = (values: readonly number[], power: number): number => sumOf(values.map((value) => value ** power));

/** The jackknife: the influence of a block is how much the statistic falls without it. Their mean is 0. */
export function influencesOf(blocks: readonly Float64Array[], total: Float64Array, statistic: Statistic): number[] {
  const without = blocks.map((block) => statistic(total.map((sum, at) => sum - (block[at] as number))));
  const defined = without.filter(Number.isFinite);
  const mean = sumOf(defined) / defined.length;
  return defined.map((value) => mean - value);
}

/** The skewness of the statistic, from -1 to 1. It is 1 if one block makes all of its spread by raising it, and 0.58 if three do. */
export function skewnessOf(influences: readonly number[]): number {
  const skewness = sumOfPowers(influences, 3) / sumOfPowers(influences, 2) ** 1.5;
  return Number.isFinite(skewness) ? skewness : 0;
}

/**
 * How many times larger the variance is than for independent periods, from 1 to 5.7. Each period is taken to keep a share r of the
 * influence of the one before, which gives (1 + r) / (1 - r).
 * @param influences of periods, in the order of time
 */
export function varianceInflationOf(influences: readonly number[]): number {
  const { length } = influences;
  const products = influences.map((influence, at) => influence * (influences[at - 1] ?? 0));
  const measured = sumOf(products) / sumOfPowers(influences, 2);
  if (length <= 3 || !Number.isFinite(measured)) return 1;
  // A short series shows too little correlation: on average by (1 + 3r) / length.
  const r = Math.max(0, Math.min(MAX_CORRELATION, (measured * length + 1) / (length - 3)));
  return (1 + r) / (1 - r);
}
