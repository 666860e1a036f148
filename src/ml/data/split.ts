import { free, seeded, shuffle } from '../../lib/base/index.ts';
import type { Dataset, Labels } from './dataset.ts';
import { DataError, ModelError } from './errors.ts';
import { rowsWhere, sortedRows, withTemporary } from './row-arrays.ts';
import { concat, safe } from './safe-text.ts';

/** Partition `index` of `of` equal partitions of the training rows. */
export interface PartitionSlot {
  readonly index: number;
  readonly of: number;
}

/** One factor for all columns and no offset, or both for each column. */
export type InputScaling =
  | { readonly factor: number; readonly offset?: undefined }
  | { readonly factor: readonly number[]; readonly offset: readonly number[] };

/** Row numbers of a dataset. */
export type Rows = Int32Array;

/** Number of rows in the shared reference set. */
export const REFERENCE_ROWS = 200;

export interface Split {
  readonly train: Rows;
  /** Held out: they are used neither for training nor for decisions such as merges and votes. */
  readonly test: Rows;
}

export function concatRows(first: Rows, second: Rows): Rows {
  const both = new Int32Array(first.length + second.length);
  both.set(first);
  both.set(second, first.length);
  return both;
}

/** @throws DataError if nothing would be left to train on */
export function checkTestRows(rows: number, testRows: number): void {
  if (testRows < rows) return;
  throw new DataError(
    'DataMalformed',
    concat(
      safe`The data have ${rows} rows and data.split.testRows is ${testRows}, so nothing is left to train on. `,
      'Set data.split.testRows to about a fifth of the rows.',
    ),
  );
}

/**
 * Shuffles the rows with the seed and holds out the first `testRows`. This split by position is valid only while the table stays the same.
 * @throws DataError if nothing would be left to train on
 */
export function splitRows(rows: number, split: { readonly seed: number; readonly testRows: number }): Split {
  checkTestRows(rows, split.testRows);
  const order = shuffle(
    Int32Array.from({ length: rows }, (_, row) => row),
    seeded(split.seed),
  );
  return { test: order.slice(0, split.testRows), train: order.slice(split.testRows) };
}

/**
 * The training rows of one part. `iid`: every `of`-th row of the shuffled order. `byLabel`: the rows are sorted by label and cut
 * into `of` pieces, so that each part has few labels. `own`: all rows. Except for `own`, each row is in exactly one part.
 * @throws DataError if the part would be empty
 * @throws RangeError if there is no such part
 */
export function partitionRows(
  train: Rows,
  labels: Labels,
  partition: 'iid' | 'byLabel' | 'own',
  slot: PartitionSlot,
): Rows {
  const { index, of } = slot;
  if (!Number.isInteger(of) || !Number.isInteger(index) || of < 1 || index < 0 || index >= of) {
    throw new RangeError(`Part ${index} of ${of} does not exist. Parts are numbered from 0.`);
  }
  if (partition === 'own') return train;
  if (train.length < of) {
    throw new DataError(
      'DataMalformed',
      safe`${train.length} rows to train on are too few for ${of} validators. Use more rows or fewer validators.`,
    );
  }
  if (partition === 'iid') return rowsWhere(train, (_, i) => i % of === index);
  const sorted = sortedRows(train, labels);
  return sorted.slice(Math.floor((index * sorted.length) / of), Math.floor(((index + 1) * sorted.length) / of));
}

/**
 * The shared reference set: 200 labelled rows (or all, if there are fewer) on which validators compare models. They are training
 * rows, not test rows: merges and votes depend on them, and a test set that influenced decisions would overestimate the result. One
 * validator also trains on each of these rows, which lowers its loss a little. That does not matter, since the reference set only
 * has to tell good models from bad ones.
 */
export function referenceRows(train: Rows, seed: number): Rows {
  return withTemporary(train.slice(), (rows) => shuffle(rows, seeded(seed)).slice(0, REFERENCE_ROWS));
}

/** Number of reference rows for evaluating a received model, if the data are IID. */
const JUDGED_ROWS = 64;
/** The same for convolutional networks, which take much longer per row. */
const JUDGED_IMAGES = 24;

/**
 * The reference rows on which received models are evaluated, the same for all validators. Each model is evaluated one to three
 * times; on the whole reference set this would take a fifth of the training time. With IID data, honest models are similar and a
 * few rows are enough to detect a bad one. Otherwise all are needed, to have enough rows of each class.
 */
export const judgedRows = (reference: Rows, partition: 'iid' | 'byLabel' | 'own', isConvolutional = false): Rows =>
  partition === 'iid' ? reference.subarray(0, isConvolutional ? JUDGED_IMAGES : JUDGED_ROWS) : reference;

/** Features are scaled as `(x - offset) * factor`, with one offset and one factor for each column. */
export interface Scaling {
  readonly offset: Float32Array;
  readonly factor: Float32Array;
}

/** Rows that are read at once. */
const SCALING_ROWS = 256;

/**
 * How features are scaled: divided by `scale` or, if that is undefined, standardised to mean 0 and standard deviation 1. It is
 * computed from the shared training rows, so all validators get the same result.
 */
export function scalingOf(dataset: Dataset, rows: Rows, scale: number | undefined): Scaling {
  const { columns } = dataset;
  const offset = new Float32Array(columns);
  const factor = new Float32Array(columns).fill(1);
  if (scale !== undefined) return { offset, factor: factor.fill(1 / scale) };
  // In the order of the file, which is faster on disk.
  const ordered = rows.slice().sort();
  const sums = new Float64Array(columns);
  eachValue(dataset, ordered, (value, c) => {
    sums[c] = (sums[c] as number) + value;
  });
  const means = sums.map((sum) => sum / rows.length);
  const squares = new Float64Array(columns);
  eachValue(dataset, ordered, (value, c) => {
    squares[c] = (squares[c] as number) + (value - (means[c] as number)) * (value - (means[c] as number));
  });
  free(ordered);
  squares.forEach((square, c) => {
    const deviation = Math.sqrt(square / rows.length);
    offset[c] = means[c] as number;
    factor[c] = deviation > 1e-12 ? 1 / deviation : 0;
  });
  return { offset, factor };
}

/**
 * The scaling of another learner of the same model, for this table.
 * @param origins what was already subtracted from each feature when the table was read
 * @throws ModelError if it has another number of columns
 */
export function givenScaling(
  { factor, offset }: InputScaling,
  columns: number,
  model: string,
  origins?: Float64Array,
): Scaling {
  const factors = typeof factor === 'number' ? new Float32Array(columns).fill(factor) : Float32Array.from(factor);
  const subtracted = offset ?? new Array<number>(columns).fill(0);
  const offsets = Float32Array.from(subtracted, (value, i) => value - (origins?.[i] ?? 0));
  if (factors.length !== columns || offsets.length !== columns) {
    throw new ModelError(`The data have ${columns} feature columns, but model ${model} takes ${factors.length}.`);
  }
  return { offset: offsets, factor: factors };
}

function eachValue(dataset: Dataset, rows: Rows, use: (value: number, column: number) => void): void {
  for (let start = 0; start < rows.length; start += SCALING_ROWS) {
    const features = dataset.read(rows.subarray(start, start + SCALING_ROWS));
    for (let i = 0; i < features.length; i++) use(features[i] as number, i % dataset.columns);
  }
}

/** Scales rows of features in place. */
export function applyScaling(features: Float32Array, { offset, factor }: Scaling): void {
  const columns = offset.length;
  // Two nested loops are faster than a modulo, and this runs for every training row.
  for (let start = 0; start < features.length; start += columns) {
    for (let c = 0; c < columns; c++) {
      features[start + c] = ((features[start + c] as number) - (offset[c] as number)) * (factor[c] as number);
    }
  }
}
