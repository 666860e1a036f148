/** Cells that accompany a record to the output, such as its id. Pure. */
import { DataError } from '../errors.ts';
import type { CellTable } from '../text/cell-table.ts';
import { type Columns, columnFor, distinctNames, indexOfColumn } from '../text/column-names.ts';
import { isPlace } from '../text/text-columns.ts';
import type { Decimal } from '../text/values.ts';
import { type IsIgnored, ignoring } from '../typed/typed-table.ts';

export interface KeepOptions {
  /** Names, numbers from 1 on, `first` or `last`. */
  readonly columns: readonly string[] | 'all';
  /** The flag that has named them, for messages. */
  readonly flag: string;
  /** With it, an input that lacks the columns is read without them. */
  readonly isOptional?: boolean;
}

/** Cells as they are in the file. All records of a file have the same names. */
export interface KeptCells {
  readonly names: readonly string[];
  readonly cells: readonly string[];
  /** The decimal mark of the file. */
  readonly decimal: Decimal;
}

/** The columns of a table that are kept. */
export interface KeptColumns {
  readonly places: readonly number[];
  /** The field `kept` of a record, if columns are kept. */
  of(cells: readonly string[]): { readonly kept?: KeptCells };
}

const NONE: KeptColumns = { places: [], of: () => ({}) };

/** A column without a name is called by its number, as in `column_1`. @throws DataError if the table lacks a column */
export function keptColumns(keep: KeepOptions | undefined, table: Columns, decimal: Decimal = 'point'): KeptColumns {
  if (keep === undefined) return NONE;
  const columns = { ...table, names: table.names && distinctNames(table.names) };
  const places = placesOf(keep, columns);
  if (places === undefined) return NONE;
  const names = distinctNames(places.map((at) => columns.names?.[at] || `column_${at + 1}`));
  return { places, of: (cells) => ({ kept: { names, cells: places.map((at) => cells[at] ?? ''), decimal } }) };
}

/** For a table that can have a mapping. A column is named as the file or as the Model has it, and its cells are those of the file. @throws DataError */
export function keptInTable(keep: KeepOptions | undefined, table: CellTable, columns: Columns): KeptColumns {
  const { storedNames: names, dialect } = table;
  if (keep === undefined || names === undefined) return keptColumns(keep, columns, dialect.decimal);
  const inFile = (name: string): string =>
    indexOfColumn(names, name) >= 0 ? name : (names[indexOfColumn(columns.names ?? [], name)] ?? name);
  const wanted = keep.columns === 'all' ? keep : { ...keep, columns: keep.columns.map(inFile) };
  return keptColumns(wanted, { ...columns, names, width: names.length }, dialect.decimal);
}

function placesOf({ columns, flag, isOptional }: KeepOptions, table: Columns): readonly number[] | undefined {
  if (columns === 'all') return Array.from({ length: table.width }, (_, at) => at);
  try {
    return [...new Set(columns.map((name) => columnFor(name, flag, table)))];
  } catch (error) {
    if (isOptional && error instanceof DataError) return undefined;
    throw error;
  }
}

/** Formats with types read only the columns that are not ignored. This adds further columns to those that are read. */
export function alsoReading(columns: KeepOptions['columns'], isIgnored: IsIgnored | undefined): IsIgnored | undefined {
  if (isIgnored === undefined || columns === 'all' || columns.some(isPlace)) return undefined;
  const isWanted = ignoring(columns.flatMap((name) => [name, name.replace(/\[\d+\]$|\.\d+$/, '')]));
  return (name) => isIgnored(name) && !isWanted(name);
}
