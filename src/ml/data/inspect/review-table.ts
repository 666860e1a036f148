/** Warns the user of rows that are no records or that belong together, and of columns that a Model of texts does not use. */
import type { ReadContext } from '../dataset.ts';
import type { DataFile } from '../files/data-file.ts';
import { readFile } from '../read-file.ts';
import type { TableSpec } from '../table-spec.ts';
import type { CellTable } from '../text/cell-table.ts';
import type { TableRecord } from '../text/cells.ts';
import { type CsvOptions, openedTable } from '../text/csv.ts';
import type { Layout } from '../text/layout.ts';
import { allBut } from '../text/text-columns.ts';
import { TotalRows } from '../text/total-rows.ts';
import { columnsIn } from './column-roles.ts';
import { FurtherHeaders, firstRowNotes, hasOverlookedHeader } from './doubtful-headers.ts';
import { orderNotes } from './row-order.ts';
import { sampleTable } from './sample-table.ts';
import { besideTextNotes } from './unused-columns.ts';

type ReaderNotes = { readonly notes?: readonly string[] | undefined; readonly totalNote?: string | undefined };

/** Of a wider table, the first columns and the label are looked at. */
const MAX_COLUMNS = 32;

/** Sees all records of a table, also those that a sample lacks or that are left out for missing cells. */
export class RowReview {
  readonly #labelAt: number;
  readonly #totals: TotalRows;
  readonly #headers: FurtherHeaders;
  readonly #firstRowNotes: readonly string[];

  constructor(table: CellTable, layout: Layout, wanted: CsvOptions) {
    this.#labelAt = layout.labelAt;
    this.#totals = new TotalRows(table.dialect.decimal);
    this.#headers = new FurtherHeaders(layout.names);
    this.#firstRowNotes = firstRowNotes(table, layout, wanted);
  }

  add({ row, cells }: TableRecord): void {
    const label = this.#labelAt < MAX_COLUMNS ? [] : [cells[this.#labelAt] ?? ''];
    const record = { row, cells: cells.slice(0, MAX_COLUMNS).concat(label) };
    this.#totals.add(record);
    this.#headers.add(record);
  }

  /** Its notes, and then the others. */
  before(notes: readonly string[]): readonly string[] {
    const own = [...this.#totals.notes(), ...this.#headers.notes(), ...this.#firstRowNotes];
    return [...new Set([...own, ...notes])];
  }
}

/** The notes of a reader that a review does not replace. A reader looks for a total in the last row only. */
export const notesBesideReview = ({ notes = [], totalNote }: ReaderNotes): readonly string[] =>
  notes.filter((note) => note !== totalNote);

/**
 * Goes through a table once more, and adds to the notes that reading it gave.
 * @throws DataError
 */
export async function reviewTable(
  file: DataFile,
  name: string,
  spec: TableSpec,
  context: ReadContext,
  read: ReaderNotes,
): Promise<readonly string[]> {
  let reviewed: readonly string[] = read.notes ?? [];
  const label = spec.labels === undefined ? [spec.label ?? 'last'] : [];
  await readFile(file, name, spec, context, {
    isIgnored: spec.text && allBut([...spec.text, ...label]),
    async table(table, wanted) {
      const { source, layout } = openedTable(table, wanted, context);
      const review = new RowReview(table, layout, wanted);
      const { records } = await sampleTable(source, layout, context, (record) => review.add(record));
      const columnAt = columnsIn(table, layout, records, spec.missingValues);
      const isRandom = spec.splitWay === undefined && layout.labelAt >= 0;
      reviewed = review.before([
        ...(isRandom ? orderNotes(layout, columnAt, spec.task ?? 'classification') : []),
        ...besideTextNotes(table, wanted, context, ['remove data.text']),
        ...notesBesideReview(read),
      ]);
      return {};
    },
    images: async () => ({}),
    arrays: async () => ({}),
  });
  return reviewed;
}

/** Whether a new Model needs `data.dialect.header`, since the readers take the header of this file for a record. @throws DataError */
export async function needsHeaderField(
  file: DataFile,
  name: string,
  spec: TableSpec,
  context: ReadContext,
): Promise<boolean> {
  let isOverlooked = false;
  if ((spec.dialect?.header ?? spec.labels ?? spec.mapping) !== undefined) return false;
  await readFile(file, name, spec, context, {
    isIgnored: spec.text && allBut([...spec.text, spec.label ?? 'last']),
    async table(table, wanted) {
      isOverlooked = hasOverlookedHeader(table, wanted);
      return {};
    },
    images: async () => ({}),
    arrays: async () => ({}),
  });
  return isOverlooked;
}
