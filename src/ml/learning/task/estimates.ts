/**
 * Values with confidence intervals that also hold for a few groups, or for a few large errors. The percentile bootstrap alone is too sure
 * there: with eight groups, it has the true RMSE in fewer than 80 of 100 runs. Pure and seeded. See docs/adr/0118.
 */
import { type Interval, intervalsOf, type RowSums, type Statistic, totalOf, unitsOf } from './bootstrap.ts';
import type { Groups } from './scored-rows.ts';
import { studentizedIntervalOf } from './studentized.ts';

/** The 97.5th percentile of the normal distribution. */
const Z = 1.959964;
/** Enough for a thousand classes. Resampling more sums would take seconds. */
const MAX_RESAMPLED_SUMS = 3100;

const RANGES = {
  share: { low: 0, high: 1 },
  error: { low: 0, high: Number.POSITIVE_INFINITY },
  r2: { low: Number.NEGATIVE_INFINITY, high: 1 },
} as const;

/** A value, and its 95 % confidence interval if the rows give one. */
export interface Estimate extends Partial<Interval> {
  readonly value: number;
}

export interface Figure {
  readonly statistic: Statistic;
  readonly kind: keyof typeof RANGES;
}

/** An estimate for each figure; undefined if the rows do not define it. */
export function estimatesOf(
  summed: RowSums,
  figures: readonly Figure[],
  groups?: Groups,
): readonly (Estimate | undefined)[] {
  const total = totalOf(summed);
  const statistics = figures.map(({ statistic }) => statistic);
  const percentiles = summed.size > MAX_RESAMPLED_SUMS ? [] : intervalsOf(summed, statistics, groups);
  const factor = expansionFor(unitsOf(summed.rows, groups).units);
  return figures.map(({ statistic, kind }, i) => {
    const [value, interval] = [statistic(total), percentiles[i]];
    if (!Number.isFinite(value)) return undefined;
    // If all resamples agree, as for three rows that are all right, they say nothing about other rows.
    if (interval === undefined || interval.high - interval.low <= 1e-12 * Math.abs(value)) return { value };
    const expanded = {
      value,
      low: value - factor * Math.max(0, value - interval.low),
      high: value + factor * Math.max(0, interval.high - value),
    };
    // Rows that happen to have few errors also show little spread. Both of these intervals allow for that.
    const skewed = kind === 'share' ? logitIntervalOf(expanded) : studentizedIntervalOf(summed, statistic, groups);
    const { low, high } = including(expanded, skewed ?? expanded);
    return { value, low: Math.max(RANGES[kind].low, low), high: Math.min(RANGES[kind].high, high) };
  });
}

/** The estimate with an interval that also includes another. */
export const including = ({ value, low = value, high = value }: Estimate, other: Interval): Required<Estimate> => ({
  value,
  low: Math.min(low, other.low),
  high: Math.max(high, other.high),
});

/**
 * How much wider Student's interval is than that of a bootstrap over so many rows or groups: 1.29 times for 8, and 1.01 times for 200.
 * The percentile of Student's distribution is from the series 26.7.5 of Abramowitz and Stegun.
 */
function expansionFor(units: number): number {
  const freedom = units - 1;
  const t = Z + 2.3723 / freedom + 2.8225 / freedom ** 2 + 2.5558 / freedom ** 3 + 1.5895 / freedom ** 4;
  return (t / Z) * Math.sqrt(units / freedom);
}

/** An interval of the same spread that is symmetric in the log odds, and so reaches further towards 0.5. Undefined for 0 and 1. */
function logitIntervalOf({ value, low, high }: Required<Estimate>): Interval | undefined {
  if (value <= 0 || value >= 1) return undefined;
  const logOdds = Math.log(value / (1 - value));
  const radius = (high - low) / 2 / (value * (1 - value));
  const shareAt = (at: number): number => 1 / (1 + Math.exp(-at));
  return { low: shareAt(logOdds - radius), high: shareAt(logOdds + radius) };
}

/** Wilson's score interval for a share of independent rows. Unlike a bootstrap, it has a width even if all rows are right. */
export function wilsonInterval(share: number, rows: number): Interval {
  const shrink = 1 + Z ** 2 / rows;
  const centre = (share + Z ** 2 / (2 * rows)) / shrink;
  const radius = (Z * Math.sqrt((share * (1 - share)) / rows + Z ** 2 / (4 * rows ** 2))) / shrink;
  return { low: Math.max(0, centre - radius), high: Math.min(1, centre + radius) };
}
