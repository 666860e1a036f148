import {
  hasOwnProbe,
  hasValidationRows,
  isJudgedLocally,
  servingPolicyOf,
  settingsOf,
  splitWayOf,
} from '../../../api/index.ts';
import {
  checkTestRows,
  concat,
  concatRows,
  DataError,
  type Dataset,
  defaultValidationRows,
  fromData,
  GIVEN_SETS,
  MAX_DEFAULT_VALIDATION_ROWS,
  type Rows,
  referenceRows,
  rowsWhere,
  type SafeText,
  type SplitSummary,
  safe,
  sharedSizesOf,
  splitRows,
  stableSplit,
  trainedSizesOf,
  validationRowsAmong,
} from '../../data/index.ts';
import type { LearnableModelSpec } from '../spec.ts';
import type { LearnerInit } from '../types.ts';

/** Where the spec names no number of held-out rows, this much of the usual number is not reported as too few. */
const ENOUGH_OF_SHARE = 0.5;

/** The rows of a table by their use. */
export interface HeldOutRows {
  readonly test: Rows;
  readonly train: Rows;
  /** Empty if versions are not compared. */
  readonly validation: Rows;
  /** For judging the models of others. */
  readonly reference: Rows;
  /** The training and validation rows, to which scaling and class weights are fitted. */
  readonly fitted: Rows;
  readonly summary: SplitSummary;
}

/** @throws DataError if nothing would be left to train on, or an own probe would lack a class */
export function heldOutRows(
  table: Dataset,
  { model, split: basis = 'position' }: Pick<LearnerInit, 'model' | 'split'>,
): HeldOutRows {
  const { spec, probeSeed } = model;
  const { data } = spec;
  const isNeeded = hasValidationRows(spec, servingPolicyOf(spec));
  const way = splitWayOf(data.split);
  if (way !== undefined && table.splitBy?.kind !== way.kind)
    throw new DataError('DataMalformed', safe`data.split.${way.kind} is for tables, but the data are none. Remove it.`);
  const counts =
    table.splitBy?.kind === 'given'
      ? givenSizesOf(table.splitBy.values, spec, isNeeded)
      : sizesOf(table.rows, spec, isNeeded);
  const sizes = { seed: data.split.seed, ...counts };
  const column = way === undefined ? (table.found?.group ?? table.found?.time) : way.column;
  const { summary: found, ...sets } = stableSplit(table, {
    ...{ ...sizes, basis, text: data.text, column },
    isConstant: data.source?.builtin !== undefined,
    hasPieces: spec.task === 'generation',
  });
  // In a later export, the rows that were never trained on are their share only roughly.
  const isShare = settingsOf(spec).testRows === undefined && data.split.validationRows === undefined;
  const isEnough = isShare && found.testRows >= ENOUGH_OF_SHARE * counts.testRows;
  const split = { ...sets, summary: { ...found, isShort: found.isShort && !isEnough } };
  const { train, validation, summary } = split;
  // Sums depend on the order of rows, which must stay that of release 0.3.0.
  const fitted = summary.isByPosition ? splitRows(table.rows, sizes).train : concatRows(validation, train);
  // In common rounds nobody judges the weights of others, so a site needs no class and holds out no further row.
  if (!isJudgedLocally(spec)) return { ...split, fitted, reference: referenceRows(train, probeSeed) };
  // Models are judged on rows that nobody trains on. On its training rows, a validator's own model would beat all others.
  const examples = oneOfEachClass(table, concatRows(validation, train));
  const others = (all: Rows): Rows => rowsWhere(all, (row) => !examples.has(row));
  const left = others(train);
  if (left.length === 0) throw tooFew(safe`too few rows to hold out one of each class`);
  return {
    ...split,
    fitted,
    train: left,
    // An example of a rare class may have been trained on before the labels changed, so it is no validation row.
    validation: isNeeded ? validation : new Int32Array(),
    reference: Int32Array.from([...examples, ...referenceRows(others(validation), probeSeed)]),
  };
}

/** @throws DataError */
function sizesOf(
  rows: number,
  spec: LearnableModelSpec,
  isValidated: boolean,
): Pick<SplitSummary, 'testRows' | 'validationRows'> {
  const { split } = spec.data;
  const { testRows, validationRows: usual } = usualSizesOf(rows, spec);
  checkTestRows(rows, testRows);
  const left = rows - testRows;
  const validationRows = split.validationRows ?? (isValidated || hasOwnProbe(spec.data) ? usual : 0);
  if (validationRows < left) return { testRows, validationRows };
  throw new DataError(
    'DataMalformed',
    concat(
      safe`The data have ${left} rows besides the test rows and data.split.validationRows is ${validationRows}, so nothing is left to `,
      'train on. Set it to about a tenth of the rows, or remove it.',
    ),
  );
}

/** Validators' own tables differ in size, so their sets are shares of each. Those of a shared file are, if the spec has `maxTestRows`. */
function usualSizesOf(rows: number, spec: LearnableModelSpec): Pick<SplitSummary, 'testRows' | 'validationRows'> {
  const { data } = spec;
  const { maxTestRows, testRows } = data.split;
  if (hasOwnProbe(data)) return trainedSizesOf(rows, maxTestRows ?? testRows, settingsOf(spec).testRows);
  if (maxTestRows !== undefined) return sharedSizesOf(rows, data.partition, maxTestRows);
  return { testRows, validationRows: defaultValidationRows(rows - testRows) };
}

/** All rows of the test files are used, unless the spec asks for fewer. */
function givenSizesOf(
  sets: Float64Array,
  spec: LearnableModelSpec,
  isValidated: boolean,
): Pick<SplitSummary, 'testRows' | 'validationRows'> {
  const { data } = spec;
  const rowsIn = (set: number): number => sets.reduce((rows, one) => rows + Number(one === set), 0);
  const [train, validation] = [rowsIn(GIVEN_SETS.train), rowsIn(GIVEN_SETS.validation)];
  const isOwn = hasOwnProbe(data);
  const drawn = isOwn ? validationRowsAmong(train) : defaultValidationRows(train);
  const usual = validation > 0 ? Math.min(validation, MAX_DEFAULT_VALIDATION_ROWS) : drawn;
  return {
    testRows: Math.min(settingsOf(spec).testRows ?? sets.length, rowsIn(GIVEN_SETS.test)),
    validationRows: data.split.validationRows ?? (isOwn || isValidated ? usual : 0),
  };
}

/** The first row of each class. Without a class in its probe, a validator would reject the models that have learned it. */
function oneOfEachClass({ labels, classes, schema }: Dataset, rows: Rows): ReadonlySet<number> {
  if (classes === 0) return new Set();
  const firsts = new Map<number | undefined, number>();
  for (const row of rows) if (!firsts.has(labels[row])) firsts.set(labels[row], row);
  if (firsts.size === classes) return new Set(firsts.values());
  const absent = (schema?.classes ?? []).filter((_, label) => !firsts.has(label));
  const more = absent.length > 3 ? safe` and ${absent.length - 3} more` : '';
  throw tooFew(
    safe`no row of class "${fromData(absent.slice(0, 3).join('", "').slice(0, 150))}"${more} besides the test rows`,
  );
}

const tooFew = (what: SafeText): DataError =>
  new DataError(
    'DataMalformed',
    concat(
      safe`The validator's own data have ${what}, so it cannot judge the models of others. Add such rows, or set `,
      'data.source to a reference file that has all classes and that all validators may read. In a joint network, a Model ',
      'with learning.commonRounds needs neither.',
    ),
  );
