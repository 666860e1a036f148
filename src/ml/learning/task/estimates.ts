/**
 * Values with confidence intervals that also hold for a few groups, a few large errors, and errors that drift in time. The percentile
 * bootstrap alone is too sure there: with eight groups, it has the true RMSE in fewer than 80 of 100 runs. Pure and seeded. See docs/adr/0118.
 */
import { blocksOf, type Interval, intervalsOf, type RowSums, type Statistic, totalOf } from './bootstrap.ts';
import { influencesOf, skewnessOf, varianceInflationOf } from './influences.ts';
import { type Resampling, unitsOf } from './resampling.ts';

/** The 97.5th percentile of the normal distribution. */
const Z = 1.959964;
/**
 * The least skewness that the errors of single rows are taken to have, since a few rows that lack the largest errors cannot show it.
 * The squares of normal errors have 2.8, and those of prices or counts have more.
 */
const ERROR_SKEWNESS = 5;

const RANGES = {
  share: { low: 0, high: 1 },
  error: { low: 0, high: Number.POSITIVE_INFINITY },
  r2: { low: Number.NEGATIVE_INFINITY, high: 1 },
  difference: { low: Number.NEGATIVE_INFINITY, high: Number.POSITIVE_INFINITY },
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
  resampling: Resampling,
): readonly (Estimate | undefined)[] {
  const total = totalOf(summed);
  const blocks = blocksOf(summed, resampling);
  const statistics = figures.map(({ statistic }) => statistic);
  const percentiles = intervalsOf(blocks, statistics);
  const expansion = expansionFor(unitsOf(summed.rows, resampling).units);
  return figures.map(({ statistic, kind }, i) => {
    const [value, interval] = [statistic(total), percentiles[i]];
    if (!Number.isFinite(value)) return undefined;
    if (interval === undefined) return { value };
    // If all resamples agree, as for three rows that are all right, they say nothing about other rows.
    if (kind !== 'difference' && interval.high - interval.low <= 1e-12 * Math.abs(value)) return { value };
    const influences = () => influencesOf(blocks, total, statistic);
    const inflation = resampling.unit === 'period' ? varianceInflationOf(influences()) : 1;
    const factor = expansion * Math.sqrt(inflation);
    const expanded = {
      value,
      low: value - factor * Math.max(0, value - interval.low),
      high: value + factor * Math.max(0, interval.high - value),
    };
    // Rows that happen to have few errors also show little spread. Both of these intervals allow for that.
    const skewed =
      kind === 'share'
        ? logitIntervalOf(expanded)
        : skewedIntervalOf(expanded, kind, skewnessOf(influences()), summed.rows / inflation);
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

/**
 * An interval that reaches further to the side to which single rows pull the value. It is the score interval for a variance that grows
 * towards that side, as that of a count does. So if three rows make all of a loss, it ends at about three times that loss, just as a
 * count of 3 can come from a mean of 8.8. No side grows more than 2.4 times.
 *
 * If an end is `x` symmetric radii away from the value, the variance there is `1 + 2 * shift * x` times that at the value. So `x` solves
 * `x² = 1 + 2 * shift * x`, which gives `shift + hypot(1, shift)`.
 * @param rows how many independent rows the value is worth
 */
function skewedIntervalOf(
  { value, low, high }: Required<Estimate>,
  kind: Figure['kind'],
  skewness: number,
  rows: number,
): Interval {
  const reachFor = (towards: number, isWorse: boolean): number => {
    const assumed = isWorse ? Math.min(1, ERROR_SKEWNESS / Math.sqrt(rows)) : -1;
    const shift = (Z / 2) * Math.max(towards, assumed);
    return ((high - low) / 2) * (shift + Math.hypot(1, shift));
  };
  return { low: value - reachFor(-skewness, kind === 'r2'), high: value + reachFor(skewness, kind === 'error') };
}

/** Wilson's score interval for a share of independent rows. Unlike a bootstrap, it has a width even if all rows are right. */
export function wilsonInterval(share: number, rows: number): Interval {
  const shrink = 1 + Z ** 2 / rows;
  const centre = (share + Z ** 2 / (2 * rows)) / shrink;
  const radius = (Z * Math.sqrt((share * (1 - share)) / rows + Z ** 2 / (4 * rows ** 2))) / shrink;
  return { low: Math.max(0, centre - radius), high: Math.min(1, centre + radius) };
}
