import { DEFAULT_TEST_ROWS, hasOwnProbe, hasValidationRows, servingPolicyOf } from '../../api/index.ts';
import {
  DataError,
  type Dataset,
  defaultValidationRows,
  holdOut,
  type Rows,
  referenceRows,
  splitRows,
} from '../../data/index.ts';
import type { LearnableModelSpec } from '../spec.ts';

/** By default, at most this share of a validator's own rows are test rows, and the same holds for a small probe. */
const MAX_OWN_SHARE = 1 / 5;
/** Fewer rows would judge models by chance. */
const MIN_PROBE_ROWS = 50;

/** The rows that are not test rows, by their use. */
export interface HeldOutRows {
  readonly train: Rows;
  /** Empty if versions are not compared. */
  readonly validation: Rows;
  /** For judging the models of others. */
  readonly reference: Rows;
}

/** Holds out the test rows. Validators' own tables differ in size, so the default is cut to a share of each. @throws DataError */
export function testSplitOf(rows: number, { data }: LearnableModelSpec): ReturnType<typeof splitRows> {
  const { seed, testRows } = data.split;
  const isCut = hasOwnProbe(data) && testRows === DEFAULT_TEST_ROWS;
  return splitRows(rows, { seed, testRows: isCut ? Math.min(testRows, Math.ceil(rows * MAX_OWN_SHARE)) : testRows });
}

/**
 * Divides the rows that are not test rows.
 * @throws DataError if nothing would be left to train on, or an own probe would lack a class
 */
export function heldOutRows(table: Dataset, rows: Rows, spec: LearnableModelSpec, probeSeed: number): HeldOutRows {
  const { seed, validationRows } = spec.data.split;
  const isNeeded = hasValidationRows(spec, servingPolicyOf(spec));
  const isOwn = hasOwnProbe(spec.data);
  const count =
    validationRows ?? (isOwn ? probeSizeOf(rows.length) : isNeeded ? defaultValidationRows(rows.length) : 0);
  if (count >= rows.length) {
    throw new DataError(
      'DataMalformed',
      `The data have ${rows.length} rows besides the test rows and data.split.validationRows is ${count}, so nothing is left to ` +
        'train on. Set it to about a tenth of the rows, or remove it.',
    );
  }
  const { train, validation } = holdOut(table, rows, count, seed);
  if (!isOwn) return { train, validation, reference: referenceRows(train, probeSeed) };
  // Models are judged on rows that nobody trains on. On its training rows, a validator's own model would beat all others.
  const examples = oneOfEachClass(table, [...validation, ...train]);
  const others = (all: Rows): Rows => all.filter((row) => !examples.has(row));
  const left = others(train);
  if (left.length === 0) throw tooFew('too few rows to hold out one of each class');
  return {
    train: left,
    validation: Int32Array.from(isNeeded ? [...examples, ...others(validation)] : []),
    reference: Int32Array.from([...examples, ...referenceRows(others(validation), probeSeed)]),
  };
}

const probeSizeOf = (rows: number): number =>
  Math.max(1, defaultValidationRows(rows), Math.min(MIN_PROBE_ROWS, Math.floor(rows * MAX_OWN_SHARE)));

/** The first row of each class. Without a class in its probe, a validator would reject the models that have learned it. */
function oneOfEachClass({ labels, classes, schema }: Dataset, rows: readonly number[]): ReadonlySet<number> {
  if (classes === 0) return new Set();
  const firsts = new Map<number | undefined, number>();
  for (const row of rows) if (!firsts.has(labels[row])) firsts.set(labels[row], row);
  if (firsts.size === classes) return new Set(firsts.values());
  const absent = (schema?.classes ?? []).filter((_, label) => !firsts.has(label));
  const more = absent.length > 3 ? ` and ${absent.length - 3} more` : '';
  throw tooFew(`no row of class "${absent.slice(0, 3).join('", "').slice(0, 150)}"${more} besides the test rows`);
}

const tooFew = (what: string): DataError =>
  new DataError(
    'DataMalformed',
    `The validator's own data have ${what}, so it cannot judge the models of others. Add such rows, or set ` +
      'data.source to a reference file that has all classes and that all validators may read.',
  );
