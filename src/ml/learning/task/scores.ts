/** How well a model does on some rows: metrics with confidence intervals, beside those of a trivial model, and for each class. Pure. */
import { type Interval, intervalsOf, type Statistic, totalOf, unitsOf } from './bootstrap.ts';
import { type ClassScoreName, classOfF1, metricsOf, type ScoreName } from './row-metrics.ts';
import { type ClassRows, countsOf, type Groups, medianOf, type QuantityRows, type ScoredRows } from './scored-rows.ts';

/** With more classes, their figures get no intervals. */
const MAX_CLASSES_WITH_INTERVALS = 100;
/** The 97.5th percentile of the normal distribution. */
const Z = 1.959964;

/** A value, and its 95 % confidence interval if the rows give one. */
export interface Estimate extends Partial<Interval> {
  readonly value: number;
}

export interface Score extends Estimate {
  /** The same metric for a model that ignores its inputs. */
  readonly baseline?: number | undefined;
  /** For `f1` of two classes: the class that it is about. */
  readonly class?: string | undefined;
}

/** A figure is absent if it is not defined, such as the precision of a class that is never predicted. */
export interface ClassScores extends Readonly<Partial<Record<ClassScoreName, Estimate | undefined>>> {
  readonly name: string;
  /** Number of rows that have this label. */
  readonly rows: number;
  /** Number of rows for which it is predicted. */
  readonly predicted: number;
}

export interface Scores {
  readonly rows: number;
  /** Number of groups, if rows were resampled in groups. */
  readonly groups?: number | undefined;
  /** Those that are defined for these rows. */
  readonly metrics: Readonly<Partial<Record<ScoreName, Score>>>;
  /** What the trivial model predicts. It knows the labels of these rows, so no constant does better. */
  readonly baseline: { readonly class: string } | { readonly mean: number; readonly median: number };
  /** Empty for a regression. */
  readonly classes: readonly ClassScores[];
}

/** The same rows always give the same intervals. @param rows at least one */
export function scoresOf(rows: ScoredRows, groups?: Groups): Scores {
  const summed = metricsOf(rows);
  const total = totalOf(summed);
  const ofClasses = summed.byClass.length > MAX_CLASSES_WITH_INTERVALS ? [] : summed.byClass.flatMap(Object.values);
  const statistics: readonly Statistic[] = [...summed.overall.values(), ...ofClasses];
  const intervals = new Map(intervalsOf(summed, statistics, groups).map((interval, i) => [statistics[i], interval]));
  const estimate = (statistic: Statistic | undefined): Estimate | undefined => {
    const value = statistic?.(total) ?? Number.NaN;
    return Number.isFinite(value) ? withInterval(value, intervals.get(statistic)) : undefined;
  };
  const { units } = unitsOf(summed.rows, groups);
  const { baseline, values } = rows.task === 'regression' ? quantityBaseline(rows) : classBaseline(rows);
  const metrics: Partial<Record<ScoreName, Score>> = {};
  for (const [name, statistic] of summed.overall) {
    const found = estimate(statistic);
    if (found === undefined) continue;
    const widened = name === 'accuracy' && units > 1 ? widenedAccuracy(found, summed.rows, units) : found;
    metrics[name] = { ...widened, baseline: values[name], ...(name === 'f1' && { class: classOfF1(rows) }) };
  }
  const classes = (rows.task === 'regression' ? [] : classCounts(rows)).map((counts, label) => {
    const { precision, recall, f1 } = summed.byClass[label] ?? {};
    return { ...counts, precision: estimate(precision), recall: estimate(recall), f1: estimate(f1) };
  });
  return { rows: summed.rows, groups: groups && units, metrics, baseline, classes };
}

/** If all resamples agree, as for three rows that are all right, they say nothing about other rows. */
const withInterval = (value: number, interval: Interval | undefined): Estimate =>
  interval === undefined || interval.high - interval.low <= 1e-12 * Math.abs(value)
    ? { value }
    : { value, ...interval };

/** With few errors a bootstrap is too sure. So the interval of the accuracy is at least Wilson's score interval. */
function widenedAccuracy({ value, low, high }: Estimate, rows: number, units: number): Estimate {
  // Without an interval nothing shows how much the rows of a group differ, so each group counts as one row.
  const n = low === undefined ? units : rows;
  const shrink = 1 + Z ** 2 / n;
  const centre = (value + Z ** 2 / (2 * n)) / shrink;
  const radius = (Z * Math.sqrt((value * (1 - value)) / n + Z ** 2 / (4 * n ** 2))) / shrink;
  return {
    value,
    low: Math.max(0, Math.min(low ?? value, centre - radius)),
    high: Math.min(1, Math.max(high ?? value, centre + radius)),
  };
}

function classCounts({ classes, actual, predicted }: ClassRows): readonly ClassScores[] {
  const [labelled, chosen] = [countsOf(actual, classes.length), countsOf(predicted, classes.length)];
  return classes.map((name, label) => ({ name, rows: labelled[label] ?? 0, predicted: chosen[label] ?? 0 }));
}

interface Baseline extends Pick<Scores, 'baseline'> {
  readonly values: Partial<Record<ScoreName, number | undefined>>;
}

/** The metrics that are defined for these rows, without intervals. */
function valuesOf(rows: ScoredRows): Baseline['values'] {
  const summed = metricsOf(rows);
  const total = totalOf(summed);
  const values = [...summed.overall].map(([name, statistic]) => [name, statistic(total)] as const);
  return Object.fromEntries(values.filter(([, value]) => Number.isFinite(value)));
}

/** Always the most frequent class, with the shares of the classes as probabilities. */
function classBaseline(rows: ClassRows): Baseline {
  const { actual, classes } = rows;
  const counts = countsOf(actual, classes.length);
  const usual = counts.indexOf(counts.reduce((most, count) => Math.max(most, count)));
  const values = valuesOf({
    ...rows,
    predicted: actual.map(() => usual),
    likelihoods: actual.map((label) => (counts[label] as number) / actual.length),
    logOdds: rows.logOdds?.map(() => 0),
  });
  return { baseline: { class: classes[usual] as string }, values };
}

/** Always the mean; for the MAE, the median. */
function quantityBaseline(rows: QuantityRows): Baseline {
  const { actual } = rows;
  const mean = actual.reduce((sum, label) => sum + label, 0) / actual.length;
  const median = medianOf(actual);
  const always = (value: number) => valuesOf({ ...rows, predicted: actual.map(() => value) });
  return { baseline: { mean, median }, values: { rmse: always(mean).rmse, mae: always(median).mae, r2: 0 } };
}
