/** Determines which columns of a table are features, which is the label, and which are ignored. Pure. */
import type { SplitWay, TaskName } from '../../../api/index.ts';
import { DataError } from '../errors.ts';
import { checkOwnColumns } from '../mapping/own-columns.ts';
import { folded, listed } from '../names.ts';
import { Problems } from '../problems.ts';
import { concat, fromData, notData, type SafeText, safe } from '../safe-text.ts';
import type { TableSchema } from '../schema.ts';
import type { TableRecord } from './cells.ts';
import {
  type Columns,
  columnFor,
  distinctNames,
  type Header,
  indexOfColumn,
  nameOfColumn,
  UnusedColumns,
} from './column-names.ts';
import { numericIdNotes } from './column-notes.ts';
import { type Dialect, usualWidth, withoutComments } from './dialect.ts';
import { splitHeader } from './header.ts';
import { defaultLabel, defaultQuantity, lastColumnNotes } from './label-column.ts';
import { isPlace } from './text-columns.ts';
import { plainNumber } from './values.ts';

/** What the spec says about columns. */
export interface ColumnOptions {
  readonly label?: string | undefined;
  readonly task?: TaskName | undefined;
  readonly classes?: number | undefined;
  /** Columns with raw text. Then they are the only features. */
  readonly text?: readonly string[] | undefined;
  /** Columns to leave out. */
  readonly ignore?: readonly string[] | undefined;
  readonly keep?: readonly string[] | undefined;
  readonly splitWay?: SplitWay | undefined;
  readonly header?: 'present' | 'absent' | undefined;
  /** The columns of the model's table, if this is a different table. */
  readonly schema?: TableSchema | undefined;
  /** Whether `schema` is that of `data.schema`. Then other columns are left out. */
  readonly isDeclared?: boolean | undefined;
  /** Present for an owner's file. Messages then advise the flags of a mapping. */
  readonly own?: object | undefined;
  readonly missing?: string | undefined;
  /** Whether the labels are in another file. */
  readonly hasLabelsBeside?: boolean | undefined;
  /** Names of the columns, if they are in another file. */
  readonly columnNames?: readonly string[] | undefined;
}

/** The structure of a table. */
export interface Layout extends Header {
  /** Number of the last line above the records; 0 if there is none. */
  readonly above: number;
  /** Number of cells in a record. Empty cells may follow. */
  readonly width: number;
  /** What determines the width, for messages: "the header". */
  readonly standard: SafeText;
  /** Indexes of the feature columns, in the order in which the model takes them. */
  readonly features: readonly number[];
  /** Index of the label column; -1 if the labels are in another file. */
  readonly labelAt: number;
  /** Index of the column of `data.split.group` or `data.split.time`. */
  readonly splitAt?: number | undefined;
  readonly notes: readonly SafeText[];
  /** The first records. */
  readonly sample: readonly TableRecord[];
}

/** Minimum number of rows for a column of unique, non-consecutive numbers to count as an index. */
const MIN_INDEX_ROWS = 20;
/** The name that pandas gives to an index column without a name. */
const UNNAMED = /^(unnamed: ?\d+)?$/i;
/** In shorter tables there is no warning about columns that count the rows. */
const MIN_COUNTED_ROWS = 5;

/** @throws DataError if a column that the spec or the schema names is missing, or if there are too few columns */
export function layoutOf(
  records: readonly TableRecord[],
  dialect: Dialect,
  file: SafeText,
  options: ColumnOptions,
): Layout {
  const { schema, header, classes } = options;
  const filled = records.filter(({ cells }) => cells.some((cell) => cell !== ''));
  const usual = usualWidth(withoutComments(filled, ({ cells }) => cells[0] ?? ''));
  const found = splitHeader(filled, usual, {
    dialect,
    header,
    classes,
    label: options.label,
    names: expectedNames(options),
  });
  const { below, above } = found;
  const isNumbered = hasRowNames(found.names, below);
  const full = isNumbered ? ['', ...(found.names ?? [])] : (found.names ?? namesBeside(options, below, file));
  const width = usedWidth(full, below);
  const given = full?.slice(0, width);
  const names = given && distinctNames(given);
  const isHeaderSure = names !== undefined && hasStatedNames(names, options);
  const notes = [...found.notes];
  const renamed = names?.filter((name, i) => name !== given?.[i]) ?? [];
  if (renamed.length > 0)
    notes.push(
      safe`Some columns have the same name as another one. They are called ${isHeaderSure ? notData(listed(renamed)) : fromData(listed(renamed))}.`,
    );
  if (width < (full?.length ?? usual)) notes.push(safe`Empty columns at the end are left out.`);
  const index = names !== undefined && (isNumbered || isIndex(names[0] ?? '', below)) ? 0 : -1;
  if (index === 0) notes.push(safe`The first column has no name and only numbers the rows. It is left out.`);
  const columns = { file, names, isHeaderSure, width };
  const { kind, column } = options.splitWay ?? {};
  if (options.own !== undefined) checkOwnColumns(columns, options);
  const splitAt = column === undefined ? undefined : columnFor(column, `data.split.${kind}`, columns);
  const ignored = new Set(
    [...(options.ignore ?? []), ...(schema?.ignored ?? [])].flatMap((name) => {
      // A validator's own table need not have the columns that are left out.
      if (schema !== undefined && names !== undefined && indexOfColumn(names, name) < 0) return [];
      return [columnFor(name, 'data.ignore', columns)];
    }),
  );
  if (schema === undefined) for (const name of options.keep ?? []) columnFor(name, 'data.keep', columns);
  if (index >= 0) ignored.add(index);
  const texts = options.text?.map((name) => columnFor(name, 'data.text', columns));
  const candidates = Array.from({ length: width }, (_, at) => at).filter(
    (at) => !ignored.has(at) && !texts?.includes(at),
  );
  if (texts !== undefined) checkTexts(texts, ignored, candidates, options, columns);
  const labelAt =
    options.hasLabelsBeside === true ? -1 : labelOf(options, { ...columns, given }, candidates, below, notes);
  const features = candidates.filter((at) => at !== labelAt);
  const standard = names === undefined ? safe`row ${below[0]?.row ?? 1}` : safe`the header`;
  const common = { above, width, standard, names, isHeaderSure, labelAt, splitAt, notes, sample: below };
  if (texts !== undefined) return { ...common, features: texts };
  if (schema === undefined || schema.columns.length === 0) {
    // A short record ends every count, so only the columns that all records have are examined.
    const shortest = below.reduce((least, { cells }) => Math.min(least, cells.length), width);
    for (const at of features.filter((one) => one < shortest)) {
      const [note] = [...countingNote(at, columns, below), ...numericIdNotes(columns, at, below)];
      if (note !== undefined) notes.push(note);
    }
    return { ...common, features };
  }
  const matched = matchedColumns(schema, columns, features, options);
  return { ...common, features: matched };
}

/** The names that a header has, if the spec or the schema gives some. */
export function expectedNames({ text, schema }: Pick<ColumnOptions, 'text' | 'schema'>): readonly string[] | undefined {
  const known = text?.filter((name) => !isPlace(name)) ?? schema?.columns.flatMap(({ name }) => name ?? []);
  return known?.length === 0 ? undefined : known?.concat(schema?.label ?? []);
}

/** Whether a line has all the names that the spec and the schema give, and there are some. */
function hasStatedNames(names: readonly string[], options: ColumnOptions): boolean {
  const { label } = options;
  const stated = [...(expectedNames(options) ?? []), ...(label === undefined || isPlace(label) ? [] : [label])];
  const found = new Set(names.map(folded));
  return stated.length > 0 && stated.every((name) => found.has(folded(name)));
}

/** @throws DataError if a column of `data.text` has another use too, or none is left for the labels */
function checkTexts(
  texts: readonly number[],
  ignored: ReadonlySet<number>,
  others: readonly number[],
  { label = 'last', hasLabelsBeside }: ColumnOptions,
  columns: Columns,
): void {
  const labelAt = label === 'last' || hasLabelsBeside === true ? -1 : columnFor(label, 'data.label', columns);
  const twice = texts.find((at) => at === labelAt || ignored.has(at));
  if (twice !== undefined) {
    throw new DataError(
      'DataMalformed',
      concat(
        safe`Column ${nameOfColumn(columns, twice)} of ${columns.file} is in data.text and in `,
        safe`${twice === labelAt ? 'data.label' : 'data.ignore'}. Remove it from one of them.`,
      ),
    );
  }
  if (others.length > 0 || hasLabelsBeside === true) return;
  throw new DataError(
    'DataMalformed',
    safe`${columns.file} has no column for the labels besides those of data.text. Add one, or set data.labels.file.`,
  );
}

/** Column names from another file. @throws DataError if there are not as many as columns */
function namesBeside(
  { columnNames }: ColumnOptions,
  below: readonly TableRecord[],
  file: SafeText,
): readonly string[] | undefined {
  const width = usualWidth(below);
  if (columnNames === undefined || columnNames.length === width) return columnNames;
  throw new DataError(
    'DataMalformed',
    safe`${file} has ${width} columns, but the file with their names beside it has ${columnNames.length}. Fix or remove that file.`,
  );
}

/** Number of columns up to the last one that has a name or a value. Single longer rows are ignored. */
function usedWidth(names: readonly string[] | undefined, below: readonly TableRecord[]): number {
  const used = (cells: readonly string[]): number => cells.findLastIndex((cell) => cell !== '') + 1;
  const usual = usualWidth(below);
  const widest = below.reduce((width, { cells }) => (cells.length > usual ? width : Math.max(width, used(cells))), 0);
  return Math.max(names === undefined ? 0 : used(names), widest);
}

/** Whether rows start with an additional cell for their number or name, which the header does not have. R writes tables this way. */
function hasRowNames(names: readonly string[] | undefined, below: readonly TableRecord[]): boolean {
  if (names === undefined || below.length === 0) return false;
  if (!below.every(({ cells }) => cells.length === names.length + 1) || below.every(({ cells }) => cells.at(-1) === ''))
    return false;
  const first = below.map(({ cells }) => cells[0] ?? '');
  return (
    isCount(first) || (new Set(first).size === first.length && first.every((cell) => Number.isNaN(plainNumber(cell))))
  );
}

/** Whether the first column is an index as pandas and R save it: 0, 1, 2 ..., or unique numbers if the table is a part of another. */
function isIndex(name: string, below: readonly TableRecord[]): boolean {
  if (!UNNAMED.test(name) || below.length === 0) return false;
  const cells = below.map((record) => record.cells[0] ?? '');
  if (isCount(cells)) return true;
  return (
    cells.length >= MIN_INDEX_ROWS && cells.every((cell) => /^\d+$/.test(cell)) && new Set(cells).size === cells.length
  );
}

/** 0, 1, 2 ... or 1, 2, 3 ... */
const isCount = (cells: readonly string[]): boolean =>
  /^[01](\.0+)?$/.test(cells[0] ?? '') &&
  cells.every((cell, i) => cell !== '' && Number(cell) === i + Number(cells[0]));

function countingNote(at: number, header: Header, below: readonly TableRecord[]): SafeText[] {
  if (below.length < MIN_COUNTED_ROWS || (below[1]?.cells[at] ?? '') !== String(Number(below[0]?.cells[at]) + 1))
    return [];
  if (!isCount(below.map(({ cells }) => cells[at] ?? ''))) return [];
  const name = nameOfColumn(header, at);
  return [safe`Column ${name} numbers the rows, but is used as a feature. To leave it out, add it to data.ignore.`];
}

function labelOf(
  { label, schema, classes, task, isDeclared }: ColumnOptions,
  columns: Columns & { readonly given: readonly string[] | undefined },
  candidates: readonly number[],
  below: readonly TableRecord[],
  notes: SafeText[],
): number {
  const { file, names } = columns;
  const [first = 0] = candidates;
  const last = candidates.at(-1) ?? 0;
  if (label !== undefined) {
    const at = columnFor(label, 'data.label', columns);
    if (label === 'last') {
      const other = candidates.find((one) => one !== last && /^(label|target)$/i.test(names?.[one] ?? ''));
      if (other !== undefined)
        notes.push(
          safe`The labels are in the last column because data.label is last, although there is a column ${nameOfColumn(columns, other)}.`,
        );
      return last;
    }
    if (candidates.includes(at)) return at;
    // The first column that is used, not an index.
    if (label.toLowerCase() === 'first') return first;
    throw new DataError(
      'DataMalformed',
      safe`Column "${notData(label)}" of ${file} is left out, but data.label is set to it. Set data.label to another column.`,
    );
  }
  if (isDeclared === true && names !== undefined) {
    const features = new Set(schema?.columns.map(({ name = '' }) => indexOfColumn(names, name)));
    const [only, ...more] = candidates.filter((at) => !features.has(at));
    if (only !== undefined && more.length === 0) return only;
    throw new DataError(
      'DataMalformed',
      safe`It is not clear which column of ${file} has the labels; its columns are ${fromData(listed(names))}. Set data.label to its name.`,
    );
  }
  if (schema !== undefined) {
    if (schema.label === undefined || names === undefined) return candidates[schema.labelAt ?? -1] ?? last;
    const at = indexOfColumn(names, schema.label);
    if (at >= 0) return at;
    throw new DataError(
      'DataMalformed',
      safe`There is no column "${notData(schema.label)}" in ${file}, but it is the label column of the model's data. The columns are ${fromData(listed(names))}.`,
    );
  }
  const areQuantities = task === 'regression';
  const at = areQuantities
    ? defaultQuantity(columns.given, candidates, notes)
    : defaultLabel(file, columns.given, candidates, below, classes, notes);
  if (at === last) notes.push(...lastColumnNotes(names, candidates, below, areQuantities));
  return at;
}

/** The feature columns of a table in the order of the schema, which comes from another table. */
function matchedColumns(
  schema: TableSchema,
  columns: Columns,
  features: readonly number[],
  { isDeclared: mayHaveOthers = false, own }: ColumnOptions,
): readonly number[] {
  const { file, names } = columns;
  const wanted = schema.columns;
  if (names === undefined || wanted.every(({ name }) => name === undefined)) {
    if (features.length === wanted.length) return features;
    throw new DataError(
      'DataShapeMismatch',
      safe`The rows of ${file} have ${features.length} feature columns, but the model's data have ${wanted.length}. Use the same columns${own && names === undefined ? ', or name them with --header' : ''}.`,
    );
  }
  const left = new UnusedColumns(names, features);
  const problems = new Problems(file);
  const places = wanted.flatMap(({ name = '' }) => {
    const at = left.take(name);
    if (at !== undefined) return at;
    problems.addOne({
      message: safe`There is no column "${notData(name)}" in ${file}, but the model needs it. The columns are ${fromData(listed(names))}.`,
    });
    return [];
  });
  const taken = new Set(places);
  for (const unknown of features.filter((at) => !mayHaveOthers && !taken.has(at))) {
    problems.addOne({
      message: safe`There is a column "${nameOfColumn(columns, unknown)}" in ${file} that the model's data do not have. Remove it, or add it to data.ignore.`,
    });
  }
  problems.check();
  return places;
}
