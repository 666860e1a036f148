/** How well a model does on some rows: metrics with confidence intervals, beside those of a trivial model, and for each class. Pure. */
import { countClassRows } from '../../data/index.ts';
import { type Statistic, totalOf } from './bootstrap.ts';
import { type Estimate, estimatesOf, type Figure, including, wilsonInterval } from './estimates.ts';
import { BY_ROW, type Resampling, unitsOf } from './resampling.ts';
import { type ClassScoreName, classOfF1, isError, metricsOf, type ScoreName, valuesOf } from './row-metrics.ts';
import { type ClassRows, medianOf, type QuantityRows, type ScoredRows } from './scored-rows.ts';

/** With more classes, their figures get no intervals. */
const MAX_CLASSES_WITH_INTERVALS = 100;
/** Enough for a thousand classes. Resampling more sums would take seconds. */
const MAX_RESAMPLED_SUMS = 3100;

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
  /** Number of periods, if rows were resampled in periods of time. */
  readonly periods?: number | undefined;
  /** Those that are defined for these rows. */
  readonly metrics: Readonly<Partial<Record<ScoreName, Score>>>;
  /** What the trivial model predicts. It knows the labels of these rows, so no constant does better. */
  readonly baseline: { readonly class: string } | { readonly mean: number; readonly median: number };
  /** Empty for a regression. */
  readonly classes: readonly ClassScores[];
}

/** The same rows always give the same intervals. @param rows at least one */
export function scoresOf(rows: ScoredRows, resampling: Resampling = BY_ROW): Scores {
  const summed = metricsOf(rows);
  const total = totalOf(summed);
  const hasClassIntervals = summed.byClass.length <= MAX_CLASSES_WITH_INTERVALS;
  const ofClasses: readonly Statistic[] = hasClassIntervals ? summed.byClass.flatMap(Object.values) : [];
  const figures = [
    ...[...summed.overall].map(([name, statistic]): Figure => ({ statistic, kind: kindOf(name) })),
    ...ofClasses.map((statistic): Figure => ({ statistic, kind: 'share' })),
  ];
  const resampled = summed.size > MAX_RESAMPLED_SUMS ? [] : estimatesOf(summed, figures, resampling);
  const estimates = new Map(resampled.map((one, i) => [figures[i]?.statistic, one]));
  const estimate = (statistic: Statistic | undefined): Estimate | undefined => {
    const value = statistic?.(total) ?? Number.NaN;
    return Number.isFinite(value) ? (estimates.get(statistic) ?? { value }) : undefined;
  };
  const { units } = unitsOf(summed.rows, resampling);
  const classes = (rows.task === 'regression' ? [] : classCounts(rows)).map((counts, label) => {
    const { precision, recall, f1 } = summed.byClass[label] ?? {};
    const share = (statistic: Statistic | undefined, among: number): Estimate | undefined => {
      const found = estimate(statistic);
      return found && hasClassIntervals ? widenedShare(found, among, units) : found;
    };
    return {
      ...counts,
      precision: share(precision, counts.predicted),
      recall: share(recall, counts.rows),
      f1: estimate(f1),
    };
  });
  const widened = (name: ScoreName, found: Estimate): Estimate => {
    if (name === 'accuracy') return widenedShare(found, summed.rows, units);
    return name === 'balancedAccuracy' ? widenedByRecalls(found, classes) : found;
  };
  const { baseline, values } = rows.task === 'regression' ? quantityBaseline(rows) : classBaseline(rows);
  const metrics: Partial<Record<ScoreName, Score>> = {};
  for (const [name, statistic] of summed.overall) {
    const found = estimate(statistic);
    if (found === undefined) continue;
    metrics[name] = {
      ...widened(name, found),
      baseline: values[name],
      ...(name === 'f1' && { class: classOfF1(rows) }),
    };
  }
  return {
    rows: summed.rows,
    groups: resampling.unit === 'group' ? units : undefined,
    periods: resampling.unit === 'period' ? units : undefined,
    metrics,
    baseline,
    classes,
  };
}

const kindOf = (name: ScoreName): Figure['kind'] => (name === 'r2' ? name : isError(name) ? 'error' : 'share');

/** With few errors a bootstrap is too sure. So the interval of a share of some rows is at least Wilson's. */
function widenedShare(found: Estimate, rows: number, units: number): Estimate {
  if (units < 2) return found;
  // Without an interval nothing shows how much the rows of a group differ, so each group counts as one row.
  const independent = found.low === undefined ? Math.min(rows, units) : rows;
  return including(found, wilsonInterval(found.value, independent));
}

/** The balanced accuracy is the mean of the recalls, so it is as unsure as they are. Their distances add up as standard errors do. */
function widenedByRecalls(found: Estimate, classes: readonly ClassScores[]): Estimate {
  const recalls = classes.flatMap(({ recall }) => recall ?? []);
  const distanceTo = (end: 'low' | 'high'): number =>
    Math.sqrt(recalls.reduce((sum, recall) => sum + ((recall[end] ?? Number.NaN) - recall.value) ** 2, 0)) /
    recalls.length;
  const [low, high] = [found.value - distanceTo('low'), found.value + distanceTo('high')];
  return Number.isNaN(low) ? found : including(found, { low, high });
}

function classCounts({ classes, actual, predicted }: ClassRows): readonly ClassScores[] {
  const [labelled, chosen] = [countClassRows(actual, classes.length), countClassRows(predicted, classes.length)];
  return classes.map((name, label) => ({ name, rows: labelled[label] ?? 0, predicted: chosen[label] ?? 0 }));
}

interface Baseline extends Pick<Scores, 'baseline'> {
  readonly values: Partial<Record<ScoreName, number | undefined>>;
}

/** Always the most frequent class, with the shares of the classes as probabilities. */
function classBaseline(rows: ClassRows): Baseline {
  const { actual, classes } = rows;
  const counts = countClassRows(actual, classes.length);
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
