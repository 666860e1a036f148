/** The metrics of scored rows as functions of sums, which a bootstrap can resample. They are defined as in scikit-learn. Pure. */
import type { RowSums, Statistic } from './bootstrap.ts';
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
  const meanPlacement = (sums: Float64Array, label: number): number =>
    sum(sums, PLACEMENTS + label) / sum(sums, actualAt(label));
  // For all rows, both means are the AUC. For a resample this is its linear approximation, on which DeLong's variance rests too.
  const auc: Statistic = (sums) =>
    Math.max(0, Math.min(1, meanPlacement(sums, 0) + meanPlacement(sums, 1) - (ranking?.auc ?? Number.NaN)));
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
      increase(sums, LOSS, -Math.log(Math.max(Number.EPSILON, likelihoods[row] as number)));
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

/**
 * The placement of a row is the share of the rows of the other class against which it is ranked correctly; a tie counts half. The AUC is
 * their mean in either class. Undefined if a class has no rows.
 */
function rankingOf(
  logOdds: readonly number[],
  actual: readonly number[],
): { readonly placements: readonly number[]; readonly auc: number } | undefined {
  const sortedOf = (label: number) => Float64Array.from(logOdds.filter((_, row) => actual[row] === label)).sort();
  const [negatives, positives] = [sortedOf(0), sortedOf(1)];
  if (negatives.length === 0 || positives.length === 0) return undefined;
  const placements = logOdds.map((score, row) =>
    actual[row] === 1 ? shareBelow(negatives, score) : 1 - shareBelow(positives, score),
  );
  const total = placements.reduce((sum, placement, row) => sum + (actual[row] === 1 ? placement : 0), 0);
  return { placements, auc: total / positives.length };
}

function shareBelow(sorted: Float64Array, score: number): number {
  const below = countWhile(sorted, (other) => other < score);
  const notAbove = sorted[below] === score ? countWhile(sorted, (other) => other <= score) : below;
  return (below + notAbove) / 2 / sorted.length;
}

/** Binary search for the number of leading values that pass a test. */
function countWhile(sorted: Float64Array, passes: (value: number) => boolean): number {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (passes(sorted[middle] as number)) low = middle + 1;
    else high = middle;
  }
  return low;
}
