/** Suggests `data.schema` for a table. Others will read it, so it has no name of few people, and its numbers are rounded. Pure. */

import { type DataSchema, MAX_ENCODED_FEATURES } from '../../api/index.ts';
import { cut } from '../../lib/base/index.ts';
import { coarseTargetScaling, columnsOf, sampledRows } from './bins/column-statistics.ts';
import { suggestArchitecture, suggestBins } from './bins/suggest-bins.ts';
import { featureOf } from './codes/fit-codes.ts';
import type { Dataset } from './dataset.ts';
import { isExtended, startsOf, valueWidthOf } from './features.ts';
import { coarsenedByGroups } from './few-rows/coarsened.ts';
import { commonCounts, MIN_ROWS } from './few-rows/tally.ts';
import { type Moments, usualMoments } from './few-rows/usual-moments.ts';
import { vetClasses } from './few-rows/vet-classes.ts';
import { columnMoments, nothingLeft, vetColumns } from './few-rows/vet-columns.ts';
import { allRows } from './row-keys.ts';
import type { SourceColumn } from './schema.ts';

/** Each becomes a feature. */
const MAX_LISTED_CODES = 500;
/** The most that a number of the spec can have. */
const MAX_DECIMALS = 18;

export interface Suggestion {
  /** For the Model, beside `data`. The bins of the schema need it. */
  readonly architecture?: { readonly preset: 'tabular' };
  readonly schema: DataSchema;
  /** For images and arrays. */
  readonly shape?: readonly number[];
  readonly scale?: string;
  readonly warnings: readonly string[];
}

export interface SuggestOptions {
  /** Whether the rows only stand for texts. */
  readonly isText?: boolean;
  /** How many codes of a column may be listed. */
  readonly maxCodes?: number;
  /** Whether the owner has stated the number of classes, and so wants all their names. */
  readonly keepsClasses?: boolean;
}

type DeclaredColumn = NonNullable<DataSchema['columns']>[number];

/** @throws DataError if all classes or all columns are too rare to be listed */
export function suggestSchema(read: Dataset, options: SuggestOptions = {}): Suggestion {
  const { isText = false, maxCodes = MAX_LISTED_CODES, keepsClasses = read.schema?.image !== undefined } = options;
  const unnoted = { ...read, notes: [] };
  const labelled = keepsClasses ? unnoted : vetClasses(unnoted, { mayBeFewShot: isText });
  const table = isText ? labelled : vetColumns(labelled).table;
  const { classes: count, schema } = table;
  const classes = schema?.classes ?? Array.from({ length: count }, (_, label) => String(label));
  const ofLabels = count === 0 ? { target: targetOf(table) } : { classes: [...classes] };
  const warnings = [
    ...(table.notes ?? []),
    ...(schema?.labelUnit === undefined
      ? []
      : [`With a schema, labels must be plain numbers: remove ${schema.labelUnit}.`]),
  ];
  if (isText) return { schema: ofLabels, warnings };
  const all = allRows(table);
  if (schema === undefined || schema.columns.length === 0) {
    const isBytes = table.kind === 'uint8' || table.scale !== undefined;
    const largest = (isBytes ? [] : usualMoments(table, all)).reduce(
      (most, { mean, deviation }) => Math.max(most, Math.abs(mean || 0) + deviation),
      0,
    );
    return {
      schema: ofLabels,
      shape: table.shape,
      ...(isBytes ? {} : { scale: plain(oneDigit(largest || 1)) }),
      warnings,
    };
  }
  const starts = startsOf(schema.columns);
  const ranked = schema.columns.map(({ codes }, i) => codes && frequentCodes(table, codes, starts[i] as number));
  const fitting = codesThatFit(schema.columns, ranked, maxCodes);
  const model = fitting === undefined ? {} : suggestArchitecture(table);
  const rows = sampledRows(all, table.columns);
  const sample = model.architecture && columnsOf(table, rows);
  const numbers = schema.columns.filter(({ kind }) => kind === 'number' || kind === 'date').length;
  const moments = columnMoments(table);
  const binsOf = (i: number, origin: number): string[] | undefined => {
    const isPresent = (_: number, at: number): boolean => table.isFilled?.(rows[at] as number, i) !== true;
    const values = sample?.[starts[i] as number]?.filter(isPresent);
    return values && suggestBins(coarsenedByGroups(values, table, rows.filter(isPresent)), origin, numbers)?.map(plain);
  };
  const columns = schema.columns.flatMap((column, i): DeclaredColumn[] => {
    const { name = `column${i + 1}`, kind, unit = table.timeUnits?.get(name), origin = 0 } = column;
    const fill = column.fill ?? undefined;
    if (kind === 'text') {
      warnings.push(`Column ${cut(name, 60)} is left out, since a schema cannot have the words of a text.`);
      return [];
    }
    if (kind === 'category') {
      const categories = column.categories ?? (ranked[i] ?? []).slice(0, fitting ?? maxCodes).sort();
      warnings.push(...listingWarnings(name, column, categories.length));
      const open = column.open !== false;
      if (categories.length === 0) return [];
      return [
        { name, categories: [...categories], ...(open && { open }), ...(fill !== undefined && { fill: String(fill) }) },
      ];
    }
    const { mean, deviation } = moments[i] as Moments;
    const scaling = kind === 'boolean' ? undefined : rounded(mean + origin || 0, deviation);
    const bins = scaling && binsOf(i, origin);
    return [
      {
        name,
        ...(kind === 'number' ? {} : { kind }),
        ...(unit === undefined ? {} : { unit }),
        ...(fill === undefined ? {} : { fill: fillOf(column, scaling?.offset) }),
        ...scaling,
        ...(bins && { bins }),
      },
    ];
  });
  if (columns.length === 0) throw nothingLeft();
  if (schema.columns.every(({ name }) => name === undefined))
    warnings.push('The table has no header, so all files must have their columns in this order.');
  return { ...model, schema: { columns, ...ofLabels }, warnings };
}

/** @param listed how many categories or codes of the column the schema has */
function listingWarnings(name: string, { codes }: SourceColumn, listed: number): readonly string[] {
  if (listed === 0)
    return [
      `Column ${cut(name, 60)} is left out, since the schema would have to list its ${codes ? 'codes' : 'values'}, which can identify people.`,
    ];
  return codes === undefined
    ? []
    : [
        `Of the ${codes.length} codes of column ${cut(name, 60)}, the schema lists ${listed} that have at least ${MIN_ROWS} rows. ` +
          'Remove the column if they identify people.',
      ];
}

/** A suggested schema without what a Model can do without, so that it tells less about the rows: quantiles, and the sign of the labels. */
export const reservedSchema = ({ columns, target, ...rest }: DataSchema): DataSchema => ({
  ...(columns && { columns: columns.map(({ bins: _, ...column }) => column) }),
  ...rest,
  ...(target && { target: { offset: target.offset, factor: target.factor } }),
});

const oneDigit = (value: number): number => Number(value.toPrecision(1));

/** Without an exponent. */
export const plain = (value: number): string =>
  (value || 0).toLocaleString('en', { useGrouping: false, maximumFractionDigits: MAX_DECIMALS });

/** The factor has one digit, and the offset has none below the first one of the deviation. */
export function rounded(mean: number, deviation: number): { readonly offset: string; readonly factor: string } {
  const spread = deviation || Math.abs(mean) || 1;
  const step = 10 ** Math.floor(Math.log10(spread));
  return {
    offset: plain(Number((Math.round(mean / step) * step).toPrecision(15))),
    factor: plain(oneDigit(1 / spread)),
  };
}

function fillOf({ kind, fill }: SourceColumn, offset = '0'): string {
  if (kind === 'boolean') return String(Number(fill) >= 0.5);
  return kind === 'date' ? new Date(Number(offset) * 1000).toISOString().slice(0, 10) : offset;
}

/** The codes that enough people have, the most frequent first. @param feature where the table has their indexes */
function frequentCodes(table: Dataset, codes: readonly string[], feature: number): string[] {
  const all = allRows(table);
  const indexes = featureOf(table, all, feature);
  const rows = commonCounts(table, all, codes.length, (row) => [indexes[row] as number]);
  return codes
    .map((code, at) => ({ code, count: rows[at] ?? 0 }))
    .filter(({ count }) => count > 0)
    .sort((a, b) => b.count - a.count)
    .map(({ code }) => code);
}

/**
 * How many codes of each column can be listed if preset tabular is to take the declared features; undefined if it cannot take the others.
 * These are more than the table has: each code is one, and each column that may be empty has one for that, whether it is or not.
 * @param ranked for each column of codes, those that could be listed
 */
function codesThatFit(
  columns: readonly SourceColumn[],
  ranked: readonly (readonly string[] | undefined)[],
  maxCodes: number,
): number | undefined {
  const widthWith = (limit: number): number =>
    columns.reduce((sum, column, i) => {
      const codes = ranked[i];
      const values = codes === undefined ? valueWidthOf(column) : Math.min(limit, codes.length);
      return values === 0 ? sum : sum + values + Number(column.empty !== undefined);
    }, 0);
  for (let limit = maxCodes; limit >= 0; limit--) if (widthWith(limit) <= MAX_ENCODED_FEATURES) return limit;
  return undefined;
}

function targetOf(table: Dataset): NonNullable<DataSchema['target']> {
  const { labels, schema } = table;
  const { offset, factor } = coarseTargetScaling(table, allRows(table));
  const nonNegative = schema?.columns.some(isExtended) === true && labels.every((label) => label >= 0);
  return { ...rounded(offset, 1 / factor), ...(nonNegative && { nonNegative }) };
}
