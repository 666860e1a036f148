/** Files that were appended to each other repeat their header, with its titles and units. Pure. */

import { safe } from '../safe-text.ts';
import { type CellTable, mapRecords } from './cell-table.ts';
import type { TableRecord } from './cells.ts';
import { usualWidth, withoutComments } from './dialect.ts';
import { type HeaderOptions, type HeaderSplit, isSameName, splitHeader } from './header.ts';
import { kindOf } from './values.ts';

/** Each record is compared with this many of the rows above the table. */
const MAX_HEADER_ROWS = 8;

/** The header of a table, as far as it shows in the first records. */
export function headerIn({ head, dialect, hasNames }: CellTable, options: Omit<HeaderOptions, 'dialect'>): HeaderSplit {
  const filled = head.filter(({ cells }) => cells.some((cell) => cell !== ''));
  const width = usualWidth(withoutComments(filled, ({ cells }) => cells[0] ?? ''));
  return splitHeader(filled, width, { ...options, dialect, header: hasNames ? 'present' : options.header });
}

/** The table without the records that repeat its header. A note names the first one, once it was read. */
export function withoutRepeatedHeader(
  table: CellTable,
  { names, above }: Pick<HeaderSplit, 'names' | 'above'>,
): CellTable {
  if (names === undefined || names.length < 2) return table;
  // A header such as 0, 1, 2 can equal a record.
  const hasText = ({ cells }: TableRecord): boolean =>
    cells.some((cell) => kindOf(cell, table.dialect.decimal) === 'text');
  const header = table.head.filter((record) => record.row <= above && hasText(record)).slice(-MAX_HEADER_ROWS);
  const isRepeated = ({ row, cells }: TableRecord): boolean =>
    row > above &&
    header.some((one) => one.cells.length === cells.length && one.cells.every((cell, i) => isSameName(cell, cells[i])));
  let first: number | undefined;
  const kept = (record: TableRecord): TableRecord | undefined => {
    if (!isRepeated(record)) return record;
    first ??= record.row;
    return undefined;
  };
  // An index without a name starts again in each file, so it is recognized in the first one.
  const end = names[0] === '' ? table.head.findIndex(isRepeated) : -1;
  return mapRecords(table, kept, {
    ...(end > header.length && { head: table.head.slice(0, end) }),
    notes: () =>
      first === undefined
        ? []
        : [
            safe`Row ${first} repeats the header, as in files that were appended to each other. Such rows are left out.`,
          ],
  });
}
