/** Converts the cells of a table into the numbers that a model takes, according to the table's schema. Pure. */
import { indexOfName, listed, plainText } from './names.ts';
import type { SourceColumn, TableSchema } from './schema.ts';
import { splitUnit } from './text/units.ts';
import { booleanOf, type Decimal, dateOf, isListed, isMissing, isNullWord, numberOf } from './text/values.ts';

/** Number of features of a column. */
export const widthOf = ({ categories }: SourceColumn): number => categories?.length ?? 1;

/** Number of features of a record. */
export const featuresIn = (columns: readonly SourceColumn[]): number =>
  columns.reduce((sum, column) => sum + widthOf(column), 0);

/** What was subtracted from each feature; undefined if nothing was. */
export function originsOf(schema: TableSchema | undefined): Float64Array | undefined {
  if (schema === undefined || schema.columns.every(({ origin }) => origin === undefined)) return undefined;
  return Float64Array.from(
    schema.columns.flatMap((column) => new Array<number>(widthOf(column)).fill(column.origin ?? 0)),
  );
}

/** Why a cell cannot be encoded. */
export type Problem = 'missing' | 'invalid';

/**
 * Writes the value of a cell into the features of its column.
 * @param at index of the column's first feature
 * @returns why nothing was written; undefined if a value was
 */
export function writeCell(
  cell: string,
  column: SourceColumn,
  decimal: Decimal,
  into: Float32Array | Uint8Array,
  at: number,
): Problem | undefined {
  if (isListed(cell, column.missingValues)) return 'missing';
  // NA and the like are categories only if data.missingValues said so.
  if (isMissing(cell) && column.categories?.includes(cell) !== true) return 'missing';
  if (column.categories !== undefined) return writeCategory(cell, column.categories, into, at);
  const value = cellValue(cell, column, decimal);
  if (!Number.isFinite(Math.fround(value))) return isNullWord(cell) ? 'missing' : 'invalid';
  into[at] = value - (column.origin ?? 0);
  return undefined;
}

/** Writes the imputed value for a missing cell. @returns false if the column has none */
export function writeFill(column: SourceColumn, into: Float32Array | Uint8Array, at: number): boolean {
  const { fill, categories, origin = 0 } = column;
  if (fill === undefined) return false;
  if (categories !== undefined) return writeCategory(String(fill), categories, into, at) === undefined;
  into[at] = Number(fill) - origin;
  return true;
}

function writeCategory(
  cell: string,
  categories: readonly string[],
  into: Float32Array | Uint8Array,
  at: number,
): Problem | undefined {
  const found = categoryOf(cell, categories);
  if (found < 0) return 'invalid';
  into.fill(0, at, at + categories.length);
  into[at + found] = 1;
  return undefined;
}

/** Index of a category by its name, in any letter case if that is unambiguous; -1 if there is none. */
export function categoryOf(cell: string, categories: readonly string[]): number {
  const exact = categories.indexOf(cell);
  return exact >= 0 ? exact : indexOfName(categories, plainText(cell));
}

/** A cell as a number; NaN if it is not of the column's kind. */
export function cellValue(cell: string, { kind, dates, unit }: SourceColumn, decimal: Decimal): number {
  if (kind === 'date') return dateOf(cell, dates);
  if (unit !== undefined) return withUnit(cell, unit, decimal);
  if (kind !== 'boolean') return numberOf(cell, decimal);
  const truth = booleanOf(cell);
  if (!Number.isNaN(truth)) return truth;
  return cell === '0' || cell === '1' ? Number(cell) : Number.NaN;
}

/** A number of a column with a unit. The sign of a currency can be left out, but without a percent sign 0.05 could mean 5 %. */
function withUnit(cell: string, unit: string, decimal: Decimal): number {
  const found = splitUnit(cell);
  if (found === undefined) return unit === '%' ? Number.NaN : numberOf(cell, decimal);
  return found.unit === unit ? numberOf(found.number, decimal) : Number.NaN;
}

/** What a cell of the column must be, for messages: "a number". */
export function expectedValue({ kind, categories, unit }: SourceColumn): string {
  if (unit !== undefined) return `a number with ${unit}`;
  if (categories !== undefined) return `one of ${listed(categories)}`;
  return { number: 'a number', boolean: 'true or false', date: 'a date such as 2024-01-31', category: 'a category' }[
    kind
  ];
}
