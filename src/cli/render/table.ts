/** Formats plain text tables like those of kubectl. Pure. */
import { cut } from '../../lib/base/index.ts';

/** A column, left-aligned: its heading and the text of each cell. */
export interface Column<Row> {
  readonly head: string;
  readonly cell: (row: Row) => string;
}

/** Lines of the table, headings first, without trailing spaces, cut to `width` characters. */
export function table<Row>(
  columns: readonly Column<Row>[],
  rows: readonly Row[],
  width: number = Number.POSITIVE_INFINITY,
): readonly string[] {
  const cells = [columns.map((column) => column.head), ...rows.map((row) => columns.map((column) => column.cell(row)))];
  const widths = columns.map((_, index) =>
    cells.reduce((most, line) => Math.max(most, [...(line[index] ?? '')].length), 0),
  );
  return cells.map((line) =>
    cut(
      line
        .map((text, index) => pad(text, widths[index] ?? 0))
        .join('  ')
        .trimEnd(),
      width,
    ),
  );
}

function pad(text: string, width: number): string {
  return text + ' '.repeat(Math.max(0, width - [...text].length));
}
