/** Tables whose values have types, as in Parquet, JSON and Excel. They are read like the same table in CSV. */

import type { ReadContext } from '../dataset.ts';
import { DataError, NoRowsError } from '../errors.ts';
import { type ByteSource, storedSize, unpackedTooLarge } from '../files/byte-source.ts';
import { unpackedLimit } from '../files/limits.ts';
import { folded } from '../names.ts';
import { concat, fromData, type SafeText, safe } from '../safe-text.ts';
import type { TimeUnits } from '../schema.ts';
import { SEVERAL_LABELS_ADVICE } from '../several-labels.ts';
import type { CellTable } from '../text/cell-table.ts';
import type { TableRecord } from '../text/cells.ts';
import { escapeInvisible } from '../text/control-characters.ts';
import type { Decimal } from '../text/values.ts';

/** The value of a cell. Dates are text in ISO 8601, and null is missing. */
export type Value = string | number | bigint | boolean | null;

export interface TypedRow {
  /** The number by which the user finds the row in the file. */
  readonly row: number;
  readonly values: readonly Value[];
}

export interface TypedTable {
  /** Absent if the format does not name columns. Then the first row may be a header. */
  readonly names?: readonly string[] | undefined;
  readonly notes: readonly SafeText[];
  readonly timeUnits?: TimeUnits;
  /** See {@link CellTable.isValidText}. Default: true, for formats that have only one encoding. */
  readonly isValidText?: () => boolean;
  /** Reads all rows from the start, in groups. @throws DataError */
  rows(): AsyncIterable<Iterable<TypedRow>> | Iterable<Iterable<TypedRow>>;
}

/** Whether a column is left out. Then it need not be readable. */
export type IsIgnored = (name: string) => boolean;

/** Whether a name is among those of `data.ignore`. */
export function ignoring(names: readonly string[] = []): IsIgnored {
  const ignored = new Set(names.map((name) => folded(name.trim())));
  return (name) => ignored.has(folded(name.trim()));
}

/** Characters from which the header and the label column are detected, as for CSV. */
const HEAD_CHARACTERS = 256 * 1024;
const MIN_HEAD_RECORDS = 2;
/** Characters of a row; the same limit as for a line of CSV. */
const MAX_ROW_CHARACTERS = 32 * 1024 * 1024;

/**
 * The cells of a table as text. The limit for unpacked files applies to this text, since these formats store repeated values only once.
 * @param decimal the decimal mark of numbers that are stored as text
 * @throws DataError
 */
export async function cellTableOf(
  table: TypedTable,
  source: ByteSource,
  decimal: Decimal,
  { limits }: ReadContext,
): Promise<CellTable> {
  const { name } = source;
  const limit = unpackedLimit(storedSize(source), limits);
  async function* records(): AsyncGenerator<Iterable<TableRecord>> {
    let total = 0;
    function* asText(rows: Iterable<TypedRow>): Generator<TableRecord> {
      for (const { row, values } of rows) {
        const before = total;
        const cells = values.map((value) => {
          const text = textOf(value, decimal);
          total += text.length + 1;
          if (total > limit) throw unpackedTooLarge(name, limit);
          return text.trim();
        });
        if (total - before > MAX_ROW_CHARACTERS) {
          throw new DataError(
            'DataTooLarge',
            safe`Row ${row} of ${name} is longer than 32 MiB. Leave out its long texts.`,
          );
        }
        yield { row, cells };
      }
    }
    if (table.names !== undefined) yield asText([{ row: 0, values: table.names }]);
    for await (const rows of table.rows()) yield asText(rows);
  }
  const head = await headOf(records());
  const hasNames = table.names !== undefined;
  if (head.length <= (hasNames ? 1 : 0)) {
    throw new NoRowsError(safe`${name} has no rows. Use a file with one record per row.`);
  }
  const { notes, timeUnits, isValidText = () => true } = table;
  return {
    name,
    dialect: { separator: ',', decimal },
    head,
    hasNames,
    above: 0,
    notes,
    timeUnits,
    isValidText,
    records,
  };
}

/** The first records of a table. */
export async function headOf(groups: AsyncIterable<Iterable<TableRecord>>): Promise<readonly TableRecord[]> {
  const head: TableRecord[] = [];
  let characters = 0;
  for await (const records of groups) {
    for (const record of records) {
      characters += record.cells.reduce((sum, cell) => sum + cell.length + 1, 1);
      if (characters > HEAD_CHARACTERS && head.length >= MIN_HEAD_RECORDS) return head;
      head.push(record);
    }
  }
  return head;
}

function textOf(value: Value, decimal: Decimal): string {
  if (typeof value !== 'number') return value === null ? '' : String(value);
  if (Number.isNaN(value)) return '';
  return decimal === 'point' ? String(value) : String(value).replace('.', ',');
}

/** A name from a file, for a message. */
export const shownName = (name: string): string => escapeInvisible(name.slice(0, 100));

/** The columns into which a list is expanded. */
export const itemNames = (name: string, length: number): string[] =>
  Array.from({ length }, (_, i) => `${name.slice(0, 100)}[${i}]`);

export const nestedColumn = (name: string, file: SafeText): DataError =>
  new DataError(
    'DataMalformed',
    safe`Column "${fromData(shownName(name))}" of ${file} has nested values, which cannot be features. Split it into columns, or add its name to data.ignore.`,
  );

/** Longer lists are not the labels of a row. */
const MAX_LABELS_IN_LIST = 20;

/** The end of a message about a column of lists. The readers of formats do not know which column has the labels. */
export const listAdvice = (length: number, fix: SafeText): SafeText =>
  length > MAX_LABELS_IN_LIST
    ? safe`To read the column, ${fix}.`
    : safe`If it is the label column, rows have several labels. ${SEVERAL_LABELS_ADVICE} For another column, ${fix}.`;

export const unevenList = (row: number, file: SafeText, name: string, found: number, usual: number): DataError =>
  new DataError(
    'DataShapeMismatch',
    concat(
      safe`Row ${row} of ${file} has ${found} values in column "${fromData(shownName(name))}", but the rows above have ${usual}. `,
      listAdvice(Math.min(found, usual), safe`give all its lists the same length, or add its name to data.ignore`),
    ),
  );

/** Names of columns take much more memory than their cells, so there may be fewer than in a table without names. */
export function checkWidth(columns: number, file: SafeText, { limits }: ReadContext): void {
  const limit = Math.ceil(limits.columns / 4);
  if (columns <= limit) return;
  throw new DataError('DataTooLarge', safe`${file} has more than ${limit} columns, the limit. Use fewer columns.`);
}
