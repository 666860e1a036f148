/** The metrics of scored rows as functions of sums, which a bootstrap can resample. They are defined as in scikit-learn. Pure. */
import { countWhile } from '../../../lib/base/index.ts';
import { type RowSums, type Statistic, totalOf } from './bootstrap.ts';
import { type ClassRows, medianOf, type QuantityRows, type ScoredRows } from './scored-rows.ts';

/**
 * The metrics of each task. They mean what they mean in the status of a Model. Its `loss` depends on class weights and on the scaling
 * of labels, so the plain cross-entropy has another name.
 */
export const SCORE_NAMES = {
  classification: ['accuracy', 'balancedAccuracy', 'f1', 'auc', 'logLoss'],
  regression: ['rmse', 'mae', 'r2'],
} as const;
export type ScoreName = (typeof SCORE_NAMES)[ScoredRows['task']][number];

export const CLASS_SCORE_NAMES = ['precision', 'recall', 'f1'] as const;
export type ClassScoreName = (typeof CLASS_SCORE_NAMES)[number];

export const isError = (name: ScoreName): boolean => name === 'logLoss' || name === 'rmse' || name === 'mae';

export interface RowMetrics extends RowSums {
  readonly overall: ReadonlyMap<ScoreName, Statistic>;
  /** For each class. */
  readonly byClass: readonly Readonly<Record<ClassScoreName, Statistic>>[];
}

export const metricsOf = (rows: ScoredRows): RowMetrics =>
  rows.task === 'regression' ? quantityMetrics(rows) : classMetrics(rows);

/** The metrics that are defined for these rows, without intervals. */
export function valuesOf(rows: ScoredRows): Partial<Record<ScoreName, number>> {
  const summed = metricsOf(rows);
  const total = totalOf(summed);
  const values = [...summed.overall].map(([name, statistic]) => [name, statistic(total)] as const);
  return Object.fromEntries(values.filter(([, value]) => Number.isFinite(value)));
}

/** The class that `f1` is about: the second of two. With more classes, it is their mean. */
export const classOfF1 = (rows: ScoredRows): string | undefined =>
  rows.task === 'classification' && rows.classes.length === 2 ? rows.classes[1] : undefined;

const sum = (sums: Float64Array, at: number): number => sums[at] as number;
function increase(sums: Float64Array, at: number, by = 1): void {
  sums[at] = sum(sums, at) + by;
}

function quantityMetrics({ actual, predicted }: QuantityRows): RowMetrics {
  const [ROWS, ABSOLUTE_ERROR, SQUARED_ERROR, DEVIATION, SQUARED_DEVIATION] = [0, 1, 2, 3, 4];
  // Squares of large labels would lose the digits in which the labels differ.
  const centre = medianOf(actual);
  const r2: Statistic = (sums) => {
    const squares = sum(sums, SQUARED_DEVIATION);
    const spread = squares - sum(sums, DEVIATION) ** 2 / sum(sums, ROWS);
    // If all labels are equal, only rounding errors are left of the spread.
    return spread > 1e-12 * squares ? 1 - sum(sums, SQUARED_ERROR) / spread : Number.NaN;
  };
  return {
    rows: actual.length,
    size: 5,
    add(row, sums) {
      const label = actual[row] as number;
      const error = (predicted[row] as number) - label;
      increase(sums, ROWS);
      increase(sums, ABSOLUTE_ERROR, Math.abs(error));
      increase(sums, SQUARED_ERROR, error ** 2);
      increase(sums, DEVIATION, label - centre);
      increase(sums, SQUARED_DEVIATION, (label - centre) ** 2);
    },
    overall: new Map<ScoreName, Statistic>([
      ['rmse', (sums) => Math.sqrt(sum(sums, SQUARED_ERROR) / sum(sums, ROWS))],
      ['mae', (sums) => sum(sums, ABSOLUTE_ERROR) / sum(sums, ROWS)],
      ['r2', r2],
    ]),
    byClass: [],
  };
}

function classMetrics(rows: ClassRows): RowMetrics {
  const { actual, predicted, likelihoods, classes } = rows;
  // PLACEMENTS has a sum for each of two classes. Then come three counts for each class.
  const [ROWS, CORRECT, LOSS, PLACEMENTS, COUNTS] = [0, 1, 2, 3, 5];
  const actualAt = (label: number): number => COUNTS + 3 * label;
  const predictedAt = (label: number): number => actualAt(label) + 1;
  const correctAt = (label: number): number => actualAt(label) + 2;
  const byClass = classes.map((_, label) => ({
    precision: (sums: Float64Array) => sum(sums, correctAt(label)) / sum(sums, predictedAt(label)),
    recall: (sums: Float64Array) => sum(sums, correctAt(label)) / sum(sums, actualAt(label)),
    f1: (sums: Float64Array) =>
      (2 * sum(sums, correctAt(label))) / (sum(sums, actualAt(label)) + sum(sums, predictedAt(label))),
  }));
  const judged = classOfF1(rows) === undefined ? byClass : byClass.slice(1);
  const ranking = rows.logOdds && rankingOf(rows.logOdds, actual);
  // For all rows, both shifts are 0. For a resample this is the linear approximation of the AUC, on which DeLong's variance rests too.
  const auc: Statistic = (sums) => {
    if (ranking === undefined) return Number.NaN;
    const shiftOf = (label: 0 | 1): number =>
      sum(sums, PLACEMENTS + label) / sum(sums, actualAt(label)) - ranking.meanPlacements[label];
    return Math.max(0, Math.min(1, ranking.auc + shiftOf(0) + shiftOf(1)));
  };
  return {
    rows: actual.length,
    size: actualAt(classes.length),
    add(row, sums) {
      const label = actual[row] as number;
      increase(sums, ROWS);
      increase(sums, actualAt(label));
      increase(sums, predictedAt(predicted[row] as number));
      if (predicted[row] === label) {
        increase(sums, CORRECT);
        increase(sums, correctAt(label));
      }
      increase(sums, LOSS, -Math.log(Math.max(Number.EPSILON, likelihoods?.[row] ?? Number.NaN)));
      if (ranking !== undefined) increase(sums, PLACEMENTS + label, ranking.placements[row]);
    },
    overall: new Map<ScoreName, Statistic>([
      ['accuracy', (sums) => sum(sums, CORRECT) / sum(sums, ROWS)],
      ['balancedAccuracy', (sums) => meanOfDefined(byClass.map(({ recall }) => recall(sums)))],
      ['f1', (sums) => meanOfDefined(judged.map(({ f1 }) => f1(sums)))],
      ['auc', auc],
      ['logLoss', (sums) => sum(sums, LOSS) / sum(sums, ROWS)],
    ]),
    byClass,
  };
}

function meanOfDefined(values: readonly number[]): number {
  const defined = values.filter(Number.isFinite);
  return defined.reduce((total, value) => total + value, 0) / defined.length;
}

interface Ranking {
  /** The share of all pairs of a positive and a negative row that are ranked correctly. A tie counts half. */
  readonly auc: number;
  /** For each row, that share among its own pairs. */
  readonly placements: readonly number[];
  /** In either class. They are the AUC, but for rounding errors. */
  readonly meanPlacements: readonly [number, number];
}

/** Undefined if a class has no rows, or the model has diverged. */
function rankingOf(logOdds: readonly number[], actual: readonly number[]): Ranking | undefined {
  const inClass = (values: readonly number[], label: number) => values.filter((_, row) => actual[row] === label);
  const sortedOf = (label: number) => Float64Array.from(inClass(logOdds, label)).sort();
  const [negatives, positives] = [sortedOf(0), sortedOf(1)];
  if (negatives.length === 0 || positives.length === 0 || logOdds.some(Number.isNaN)) return undefined;
  const wins = logOdds.map((score, row) =>
    actual[row] === 1 ? countBelow(negatives, score) : positives.length - countBelow(positives, score),
  );
  const placements = wins.map((won, row) => won / (actual[row] === 1 ? negatives : positives).length);
  return {
    auc: inClass(wins, 1).reduce((total, won) => total + won, 0) / (negatives.length * positives.length),
    placements,
    meanPlacements: [meanOfDefined(inClass(placements, 0)), meanOfDefined(inClass(placements, 1))],
  };
}

/** An equal score counts half. */
function countBelow(sorted: Float64Array, score: number): number {
  const below = countWhile(sorted, (other) => other < score);
  const notAbove = sorted[below] === score ? countWhile(sorted, (other) => other <= score) : below;
  return (below + notAbove) / 2;
}
