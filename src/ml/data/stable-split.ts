/** Chooses held-out rows among those that were never trained on; see docs/adr/0038. Pure. */
import { createHash } from 'node:crypto';
import type { HeldOutReport, SplitRecord } from '../../api/index.ts';
import { deepEqual, defined } from '../../lib/base/index.ts';
import { keysWithoutCodes, mostCodesIn } from './codes/coded-inputs.ts';
import { divideByRank, type RowSets, type SplitSizes, testRowsAmong } from './content-split.ts';
import type { Dataset } from './dataset.ts';
import { DataError } from './errors.ts';
import { divideAsGiven, keysIn } from './given-split.ts';
import { withTemporary } from './row-arrays.ts';
import { keyColumnsOf, keysOf } from './row-keys.ts';
import { safe } from './safe-text.ts';
import { concatRows, splitRows } from './split.ts';
import { holdOut } from './validation-rows.ts';

/** A limit is given up if it leaves fewer rows than this, and less than a quarter of those that are wanted. */
const MIN_ROWS = 20;
/** If rows occur this often on average, their repeats are observations of few possible inputs, and a model must see all of those. */
const USUAL_REPEATS = 16;
/** With fewer different rows than this, twice is enough. */
const FEW_ROWS = 64;
/** With this many different inputs for each code, nearly all rows get an effect from the other inputs of their code. */
const INPUTS_PER_CODE = 4;

const MAX_REPORTED_NAME = 128;

const NOTHING_LEFT = {
  group:
    'The held-out groups leave no group to train on. Lower data.split.testRows, or set data.split.group to a column with more values.',
  time: 'The held-out rows leave no earlier row to train on. Lower data.split.testRows, or set data.split.time to a column with more values.',
  given:
    'The test files have no usable rows, or the training files have too few other rows. Use files with different rows.',
} as const;

/** What a split continues: nothing, an earlier split, or the split by position, which is all that releases up to 0.3.0 know. */
export type SplitBasis = 'none' | 'position' | SplitRecord;

/** Whether the rows must be those of releases up to 0.3.0. */
export const isInheritedSplit = (basis: SplitBasis | undefined): boolean =>
  typeof basis === 'object' ? basis.isInherited === true : basis === 'position';

export interface StableSplitOptions extends SplitSizes {
  readonly basis: SplitBasis;
  /** A table that never changes is split by position, unless it repeats rows. */
  readonly isConstant?: boolean;
  /** Whether rows with the same key are pieces of one text, and not repeats. */
  readonly hasPieces?: boolean;
  /** The columns that texts were joined from. */
  readonly text?: unknown;
  /** The column that `splitBy` of the table comes from. */
  readonly column?: string | undefined;
}

/** What a validator needs to know of a split. */
export interface SplitSummary {
  readonly record: SplitRecord;
  readonly testRows: number;
  readonly validationRows: number;
  /** The limit that would give all wanted rows. A higher one in the basis makes no difference. */
  readonly neededLimit: number;
  /** Whether the basis `none` gives the same split. */
  readonly isInitial: boolean;
  /** Whether the basis `position` does. */
  readonly isByPosition: boolean;
  readonly isShort: boolean;
  /** Whether training rows repeat held-out rows. */
  readonly hasRepeats: boolean;
  /** Digest of the set of rows. */
  readonly rows: string;
  /** What a validator reports of the columns. */
  readonly columns?: Pick<HeldOutReport, 'group' | 'time' | 'repeated'>;
}

interface Choice extends RowSets, Pick<SplitSummary, 'record' | 'neededLimit'> {
  /** Whether it is the split by position with the seed and sizes of the spec. */
  readonly isAsWritten?: boolean;
}

interface Context extends StableSplitOptions {
  readonly table: Dataset;
  readonly keys: Float64Array;
  /** Number of different keys, or of different groups. */
  readonly distinct: number;
  readonly columns: string;
}

/**
 * Splits a table. If the record of the result has the same ranks as the basis, no held-out row was a training row in any split that
 * led to that basis. With that record as the basis, the result is the same again. The sizes must leave rows to train on.
 * @throws DataError if the groups, times or given sets of the table leave none
 */
export function stableSplit(table: Dataset, options: StableSplitOptions): RowSets & { readonly summary: SplitSummary } {
  const keys = keysOf(table);
  const [distinct, rows] = withTemporary(distinctOf(keys), (all) => [all.length, digestOf(all)] as const);
  const { splitBy } = table;
  const groups =
    splitBy?.kind === 'group' ? withTemporary(distinctOf(splitBy.values), ({ length }) => length) : undefined;
  const context = {
    ...options,
    table,
    keys,
    columns: columnsDigestOf(table, keys, options),
    distinct: groups ?? distinct,
  };
  const initial = initialSplit(context, 0);
  const { record: chosen, neededLimit, isAsWritten = false, ...sets } = continued(context) ?? initial;
  const { found: _, ...record } = chosen;
  const column = options.column?.slice(0, MAX_REPORTED_NAME);
  const columns = defined({
    ...(splitBy && splitBy.kind !== 'given' && { [splitBy.kind]: column }),
    repeated: table.repeated,
  });
  const [testRows, validationRows] = [sets.test.length, sets.validation.length];
  const summary = {
    ...{ record: { ...record, ...defined({ found: table.found }) }, neededLimit, testRows, validationRows },
    ...(Object.keys(columns).length > 0 && { columns }),
    isByPosition: isAsWritten && (options.isConstant === true || isInheritedSplit(record)),
    isInitial: deepEqual(record, initial.record),
    isShort:
      splitBy?.kind === 'given'
        ? record.limit < neededLimit && validationRows < options.validationRows
        : testRows < options.testRows || validationRows < options.validationRows,
    hasRepeats: record.position !== undefined && hasRepeats(keys, sets),
    rows,
  };
  return { ...sets, summary };
}

/** See SplitRecord.columns. Groups and times keep their ranks when other columns change. */
function columnsDigestOf(table: Dataset, keys: Float64Array, { text, column }: StableSplitOptions): string {
  const { splitBy } = table;
  const ofKeys = JSON.stringify([keyColumnsOf(table), text]);
  if (splitBy === undefined) return digestOf(ofKeys);
  if (splitBy.kind !== 'given') return digestOf(JSON.stringify([splitBy.kind, column?.toLowerCase()]));
  return digestOf(ofKeys, distinctOf(keysIn(keys, splitBy.values, ['test', 'validation'])));
}

/** Undefined if the basis says nothing about this table. */
function continued(context: Context): Choice | undefined {
  const { basis } = context;
  if (basis === 'position') {
    if (context.table.splitBy !== undefined) return undefined;
    const split = byPosition(context, context);
    return context.isConstant ? split : { ...split, record: { ...split.record, isInherited: true } };
  }
  if (basis === 'none' || basis.columns !== context.columns) return undefined;
  const kept =
    basis.position === undefined ? byContent(context, basis) : withinPositions(context, basis, basis.position);
  if (kept !== undefined && isEnough(kept, context)) return kept;
  return initialSplit(context, basis.position === undefined ? basis.resets + 1 : 0);
}

function isEnough({ test, validation, record, neededLimit }: Choice, wanted: SplitSizes): boolean {
  if (test.length === 0) return false;
  // Given sets can be small. If the limit takes no row from them, giving it up would gain none.
  if (record.by === 'given' && record.limit >= neededLimit) return true;
  return (
    validation.length >= Math.min(1, wanted.validationRows) &&
    test.length + validation.length >= Math.min(MIN_ROWS, (wanted.testRows + wanted.validationRows) / 4)
  );
}

function initialSplit(context: Context, resets: number): Choice {
  const { table, distinct, seed, columns, isConstant, hasPieces } = context;
  const unlimited = { seed, columns, resets, limit: Number.MAX_SAFE_INTEGER };
  if (table.splitBy !== undefined) {
    const split = byContent(context, { ...unlimited, by: table.splitBy.kind });
    if (split !== undefined && split.test.length > 0) return split;
    throw new DataError('DataMalformed', safe`${NOTHING_LEFT[table.splitBy.kind]}`);
  }
  const hasFewInputs = !hasPieces && (areFew(distinct, table) || hasFewInputsPerCode(context));
  if (hasFewInputs || (isConstant && distinct === table.rows)) return byPosition(context, context);
  return byContent(context, unlimited) ?? byPosition(context, context);
}

const areFew = (inputs: number, { rows }: Dataset): boolean => rows >= inputs * (inputs < FEW_ROWS ? 2 : USUAL_REPEATS);

/**
 * Whether rows repeat because they consist of little more than a code. Keeping equal inputs together would then hold out whole codes, and
 * none could be learned. If the other columns tell the rows apart, the repeats may be copies, whose code would give their label away.
 *
 * For example, 3000 sales of 300 products in two shops have 600 different inputs: five rows for each input, and two inputs for each code.
 * The shop alone has two values, so this is true. With a customer's income in place of the shop, it is false, and so it is with a text.
 */
function hasFewInputsPerCode({ table, distinct }: Context): boolean {
  if (table.wordsAt !== undefined) return false;
  if (table.rows < 2 * distinct || distinct >= INPUTS_PER_CODE * mostCodesIn(table)) return false;
  const others = withTemporary(keysWithoutCodes(table), distinctOf);
  return withTemporary(others, ({ length }) => areFew(length, table));
}

function byContent(context: Context, basis: SplitRecord): Choice | undefined {
  const { keys, table } = context;
  const { kind, values = keys } = table.splitBy ?? {};
  const options = { ...context, seed: basis.seed, limit: basis.limit };
  const divided =
    kind === 'given' ? divideAsGiven(keys, values, options) : divideByRank(values, { ...options, by: kind });
  return divided && { ...divided, record: { ...basis, limit: Math.min(basis.limit, divided.neededLimit) } };
}

function byPosition({ table, keys, columns }: Context, { seed, testRows, validationRows }: SplitSizes): Choice {
  const { test, train: others } = splitRows(table.rows, { seed, testRows });
  const { train, validation } = holdOut(table, others, validationRows, seed);
  const limit = testRows + validationRows;
  const position = { testRows, validationRows, table: digestOf(keys, validation) };
  const record = { seed, limit, columns, resets: 0, position };
  return { test, validation, train, record, neededLimit: limit, isAsWritten: true };
}

/** Takes the wanted rows from those that a split by position has held out; undefined if the table has changed since. */
function withinPositions(context: Context, basis: SplitRecord, sizes: Omit<SplitSizes, 'seed'>): Choice | undefined {
  if (sizes.testRows + sizes.validationRows >= context.table.rows) return undefined;
  const first = byPosition(context, { ...sizes, seed: basis.seed });
  if (!deepEqual(first.record.position, basis.position)) return undefined;
  const neededLimit = context.testRows + context.validationRows;
  const limit = Math.min(basis.limit, neededLimit, first.record.limit);
  if (limit === first.record.limit && limit === neededLimit && sizes.testRows === context.testRows)
    return { ...first, record: { ...basis, limit }, isAsWritten: basis.seed === context.seed };
  const order = concatRows(concatRows(first.test, first.validation), first.train);
  const cut = testRowsAmong(limit, context);
  const sets = { test: order.slice(0, cut), validation: order.slice(cut, limit), train: order.slice(limit) };
  return { ...sets, neededLimit, record: { ...basis, limit } };
}

function hasRepeats(keys: Float64Array, { test, validation, train }: RowSets): boolean {
  const heldOut = new Set([...test, ...validation].map((row) => keys[row]));
  return train.some((row) => heldOut.has(keys[row]));
}

/** Sorted, and outside of the JavaScript heap, which is too small for millions of keys. */
function distinctOf(keys: Float64Array): Float64Array {
  const sorted = keys.toSorted();
  let count = 0;
  for (const key of sorted) if (key !== sorted[count - 1]) sorted[count++] = key;
  return sorted.subarray(0, count);
}

function digestOf(...parts: readonly (string | NodeJS.TypedArray)[]): string {
  const digest = createHash('sha256');
  for (const part of parts) digest.update(part);
  return digest.digest('hex').slice(0, 16);
}
