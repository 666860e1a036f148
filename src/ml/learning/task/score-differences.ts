/** Compares two sets of predictions for the same rows. Pure. */
import { countClassRows } from '../../data/index.ts';
import { type RowSums, type Statistic, totalOf } from './bootstrap.ts';
import { type Estimate, estimatesOf, type Figure, including, wilsonInterval } from './estimates.ts';
import { BY_ROW, type Resampling, unitsOf } from './resampling.ts';
import { classOfF1, isError, metricsOf, type ScoreName } from './row-metrics.ts';
import type { ScoredRows } from './scored-rows.ts';

/** Five rows that all favour one side do so by chance in one case of 16, but a bootstrap would call that clear. */
const MIN_DIFFERENT = 6;

/** `value` is the metric of the first predictions minus that of the other ones. */
export interface Difference extends Estimate {
  /** The metric of the other predictions. */
  readonly other: number;
  /** How the first predictions are, beyond chance. */
  readonly verdict: 'better' | 'worse' | 'unclear';
}

export type Differences = Readonly<Partial<Record<ScoreName, Difference>>>;

/**
 * The difference in each metric that both have. Each resample takes the same rows of both, so what makes a row hard for both cancels out.
 * @param other has the same rows in the same order, and the same task
 */
export function differencesOf(first: ScoredRows, other: ScoredRows, resampling: Resampling = BY_ROW): Differences {
  const [ours, theirs] = [metricsOf(first), metricsOf(other)];
  const theirSums = (sums: Float64Array): Float64Array => sums.subarray(ours.size);
  const both: RowSums = {
    rows: ours.rows,
    size: ours.size + theirs.size,
    add(row, sums) {
      ours.add(row, sums);
      theirs.add(row, theirSums(sums));
    },
  };
  const total = totalOf(both);
  const compared = [...ours.overall].flatMap(([name, our]) => {
    const their = theirs.overall.get(name);
    if (their === undefined || (name === 'f1' && classOfF1(first) !== classOfF1(other))) return [];
    const difference: Statistic = (sums) => our(sums) - their(theirSums(sums));
    const value = difference(total);
    return Number.isFinite(value) ? [{ name, difference, value, other: their(theirSums(total)) }] : [];
  });
  const figures = compared.map(({ difference }): Figure => ({ statistic: difference, kind: 'difference' }));
  const estimates = estimatesOf(both, figures, resampling);
  const { units } = unitsOf(ours.rows, resampling);
  const withOtherDecisions = unitsThatDiffer(first, other, resampling);
  const margins = unseenMarginsOf(first);
  return Object.fromEntries(
    compared.map(({ name, value, other }, i) => {
      const [found = { value }, margin = 0] = [estimates[i], margins[name]];
      const estimate =
        found.low === undefined ? found : including(found, { low: value - margin, high: value + margin });
      const { low = 0, high = 0 } = estimate;
      const evidence = name === 'auc' || name === 'logLoss' ? units : withOtherDecisions;
      const isClear = evidence >= MIN_DIFFERENT && (low > 0 || high < 0);
      const isBetter = isError(name) ? value < 0 : value > 0;
      const verdict = isClear ? (isBetter ? 'better' : 'worse') : 'unclear';
      return [name, { ...estimate, other, verdict } satisfies Difference];
    }),
  );
}

/**
 * The least distance from a difference to the ends of its interval. Two models that decide 12 rows of a class alike can still differ on
 * a quarter of such rows, which no resample shows. That share is the end of Wilson's interval for none of 12.
 */
function unseenMarginsOf(rows: ScoredRows): Partial<Record<ScoreName, number>> {
  if (rows.task === 'regression') return {};
  const unseenAmong = (count: number): number => wilsonInterval(0, count).high;
  const ofMean = (counts: readonly number[]): number => {
    const margins = counts.filter((count) => count > 0).map(unseenAmong);
    return Math.sqrt(margins.reduce((sum, margin) => sum + margin ** 2, 0)) / Math.max(1, margins.length);
  };
  const counts = countClassRows(rows.actual, rows.classes.length);
  return {
    accuracy: unseenAmong(rows.actual.length),
    balancedAccuracy: ofMean(counts),
    f1: ofMean(classOfF1(rows) === undefined ? counts : counts.slice(1)),
  };
}

/** Number of rows, or of groups, in which the predictions differ. It is counted only as far as it matters. */
function unitsThatDiffer(first: ScoredRows, other: ScoredRows, { groups }: Resampling): number {
  const predicted = (rows: ScoredRows, row: number): unknown =>
    rows.task === 'regression' ? rows.predicted[row] : rows.classes[rows.predicted[row] as number];
  const units = new Set<number>();
  for (let row = 0; row < first.actual.length && units.size < MIN_DIFFERENT; row++) {
    if (predicted(first, row) !== predicted(other, row)) units.add(groups?.[row] ?? row);
  }
  return units.size;
}
