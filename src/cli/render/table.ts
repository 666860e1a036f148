/** Formats plain text tables like those of kubectl. Pure. */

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

/** Cuts a line to `width` characters, ending in `…` if something was cut. */
export function cut(line: string, width: number): string {
  const characters = [...line];
  if (characters.length <= width) return line;
  return width < 1 ? '' : `${characters.slice(0, width - 1).join('')}…`;
}

function pad(text: string, width: number): string {
  return text + ' '.repeat(Math.max(0, width - [...text].length));
}
