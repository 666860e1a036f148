/** Splits a table as its files do: into those for training, validation and testing. Pure. */
import { countWhile, seeded, shuffle } from '../../lib/base/index.ts';
import { type DivideOptions, divideByRank, type RowSets } from './content-split.ts';
import type { Dataset } from './dataset.ts';
import { rowsWhere } from './row-arrays.ts';
import { allRows, keysOf } from './row-keys.ts';
import { type SafeText, safe } from './safe-text.ts';

/** The values of `Dataset.splitBy` for given sets. */
export const GIVEN_SETS = { train: 0, validation: 1, test: 2 } as const;
export type GivenSet = keyof typeof GIVEN_SETS;

/** The keys of the rows in these sets, in ascending order. */
export function keysIn(keys: Float64Array, sets: Float64Array, wanted: readonly GivenSet[]): Float64Array {
  const codes: readonly number[] = wanted.map((name) => GIVEN_SETS[name]);
  const rows = rowsWhere(allRows({ rows: keys.length }), (row) => codes.includes(sets[row] as number));
  return new Float64Array(rows.length).map((_, at) => keys[rows[at] as number] as number).sort();
}

const includes = (sorted: Float64Array, key: number): boolean =>
  sorted[countWhile(sorted, (other) => other < key)] === key;

/** A row that is in several files counts as a test row, or else as a validation row. */
export function withoutOverlap(keys: Float64Array, sets: Float64Array, order: Int32Array): RowSets {
  const [ofTest, ofBoth] = [keysIn(keys, sets, ['test']), keysIn(keys, sets, ['test', 'validation'])];
  const rowsOf = (set: GivenSet, taken: Float64Array): Int32Array =>
    rowsWhere(order, (row) => sets[row] === GIVEN_SETS[set] && !includes(taken, keys[row] as number));
  return {
    test: rowsOf('test', new Float64Array()),
    validation: rowsOf('validation', ofTest),
    train: rowsOf('train', ofBoth),
  };
}

/**
 * `testRows` and `validationRows` are upper limits here. Without a validation file, the training rows with the lowest ranks take its place.
 * @returns undefined if nothing would be left to train on
 */
export function divideAsGiven(
  keys: Float64Array,
  sets: Float64Array,
  options: DivideOptions,
): (RowSets & { readonly neededLimit: number }) | undefined {
  const { seed, testRows, validationRows } = options;
  const given = withoutOverlap(keys, sets, shuffle(allRows({ rows: keys.length }), seeded(seed)));
  const { train } = given;
  if (train.length === 0) return undefined;
  const test = given.test.slice(0, testRows);
  if (given.validation.length > 0 || validationRows === 0)
    return { test, validation: given.validation.slice(0, validationRows), train, neededLimit: 0 };
  const trainKeys = new Float64Array(train.length).map((_, at) => keys[train[at] as number] as number);
  // Only one set is needed, and that of the lowest ranks is called `test`.
  const drawn = divideByRank(trainKeys, { ...options, testRows: validationRows, validationRows: 0 });
  if (drawn === undefined) return undefined;
  const inTable = (places: Int32Array): Int32Array => places.map((at) => train[at] as number);
  return { test, validation: inTable(drawn.test), train: inTable(drawn.train), neededLimit: drawn.neededLimit };
}

/** Says how many rows of the training files are held out because other files have them too. */
export function repeatNotes(table: Dataset, sets: Float64Array): readonly SafeText[] {
  const given = rowsWhere(allRows(table), (row) => sets[row] === GIVEN_SETS.train).length;
  const repeats = given - withoutOverlap(keysOf(table), sets, allRows(table)).train.length;
  if (repeats === 0) return [];
  return [
    safe`Training rows that have the input of a test or validation row are not trained on: ${repeats} of ${given}.`,
  ];
}
