/** Labels beside what a model has predicted for them: the input of all scores. Pure. */

/** Rows of a regression. All lists have an item for each row. */
export interface QuantityRows {
  readonly task: 'regression';
  readonly actual: readonly number[];
  readonly predicted: readonly number[];
}

/** Rows of a classification. `actual` and `predicted` are indexes into `classes`. */
export interface ClassRows extends Omit<QuantityRows, 'task'> {
  readonly task: 'classification';
  readonly classes: readonly string[];
  /** The probability that the model has given to the actual class. Without them there is no log loss. */
  readonly likelihoods?: readonly number[] | undefined;
  /** With two classes: the log odds of the second. */
  readonly logOdds?: readonly number[] | undefined;
}

export type ScoredRows = ClassRows | QuantityRows;

/** The rows with these indexes, in this order. An index can occur several times. */
export function rowsAt(rows: ScoredRows, indexes: readonly number[]): ScoredRows {
  const at = (values: readonly number[]): number[] => indexes.map((index) => values[index] as number);
  const common = { actual: at(rows.actual), predicted: at(rows.predicted) };
  if (rows.task === 'regression') return { ...rows, ...common };
  return {
    ...rows,
    ...common,
    likelihoods: rows.likelihoods && at(rows.likelihoods),
    logOdds: rows.logOdds && at(rows.logOdds),
  };
}

/** Of the two values in the middle, it is the lower one. */
export const medianOf = (values: readonly number[]): number =>
  Float64Array.from(values).sort()[(values.length - 1) >> 1] as number;
