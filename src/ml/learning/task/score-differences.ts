/** Compares two sets of predictions for the same rows. Pure. */
import { intervalsOf, type RowSums, type Statistic, totalOf, unitsOf } from './bootstrap.ts';
import type { Estimate } from './estimates.ts';
import { classOfF1, isError, metricsOf, type ScoreName } from './row-metrics.ts';
import type { Groups, ScoredRows } from './scored-rows.ts';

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
export function differencesOf(first: ScoredRows, other: ScoredRows, groups?: Groups): Differences {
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
  const statistics = compared.map(({ difference }) => difference);
  const intervals = intervalsOf(both, statistics, groups);
  const { units } = unitsOf(ours.rows, groups);
  const withOtherDecisions = unitsThatDiffer(first, other, groups);
  return Object.fromEntries(
    compared.map(({ name, value, other }, i) => {
      const interval = intervals[i];
      const evidence = name === 'auc' || name === 'logLoss' ? units : withOtherDecisions;
      const isClear = interval !== undefined && evidence >= MIN_DIFFERENT && (interval.low > 0 || interval.high < 0);
      const isBetter = isError(name) ? value < 0 : value > 0;
      const verdict = isClear ? (isBetter ? 'better' : 'worse') : 'unclear';
      return [name, { value, ...interval, other, verdict } satisfies Difference];
    }),
  );
}

/** Number of rows, or of groups, in which the predictions differ. It is counted only as far as it matters. */
function unitsThatDiffer(first: ScoredRows, other: ScoredRows, groups: Groups | undefined): number {
  const predicted = (rows: ScoredRows, row: number): unknown =>
    rows.task === 'regression' ? rows.predicted[row] : rows.classes[rows.predicted[row] as number];
  const units = new Set<number>();
  for (let row = 0; row < first.actual.length && units.size < MIN_DIFFERENT; row++) {
    if (predicted(first, row) !== predicted(other, row)) units.add(groups?.[row] ?? row);
  }
  return units.size;
}
