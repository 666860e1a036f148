/** Reads one sheet of an Excel workbook as a table. */
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import type { ByteSource } from '../files/byte-source.ts';
import { indexOfName, listed, listedInFull } from '../names.ts';
import { fromData, notData, type SafeText, safe } from '../safe-text.ts';
import { shownName, type TypedRow, type TypedTable, type Value } from '../typed/typed-table.ts';
import { type SparseRow, sheetRows } from './sheet-rows.ts';
import { readWorkbook, type Sheet } from './workbook.ts';

const TRAINING = /(^|[^a-z])train(ing)?([^a-z]|$)/i;
/** Sheets that are tried in search of a table. */
const MAX_TRIED_SHEETS = 8;
/** The first rows of a sheet determine its width. */
const SAMPLE_ROWS = 200;

/**
 * Rows have the numbers that Excel shows.
 * @param wanted name of the sheet. Default: the one with `train` in its name, else the first visible one that has a table.
 * @throws DataError
 */
export async function openXlsx(
  source: ByteSource,
  wanted: string | undefined,
  context: ReadContext,
): Promise<TypedTable> {
  const workbook = await readWorkbook(source, context);
  const rowsOf = (sheet: Sheet) => sheetRows(source, workbook, sheet, context);
  const visible = workbook.sheets.filter(({ isHidden }) => !isHidden);
  const candidates =
    wanted === undefined
      ? visible.toSorted((a, b) => Number(TRAINING.test(b.name)) - Number(TRAINING.test(a.name)))
      : [named(workbook.sheets, wanted, source.name)];
  const tried = candidates.slice(0, MAX_TRIED_SHEETS);
  const found = await firstTable(tried, rowsOf);
  const untried = wanted === undefined ? workbook.sheets.filter((sheet) => !tried.includes(sheet)) : [];
  if (found === undefined && untried.length > 0) {
    throw new DataError(
      'DataMalformed',
      safe`${source.name} has no rows in its first visible sheets. It also has ${fromData(namesOf(untried))}. To use another sheet, set data.dialect.sheet.`,
    );
  }
  if (found === undefined) {
    throw new DataError('DataMalformed', safe`${source.name} has no rows. Use a workbook with one record per row.`);
  }
  const { sheet, width } = found;
  const others = workbook.sheets.filter((other) => other !== sheet);
  const note = safe`The table is sheet ${fromData(shownName(sheet.name))}. Not used: ${fromData(namesOf(others))}. To use another sheet, set data.dialect.sheet.`;
  function* filled(rows: readonly SparseRow[]): Generator<TypedRow> {
    for (const { row, cells } of rows) {
      const values = new Array<Value>(Math.max(width, widthOf(cells))).fill(null);
      for (const [at, value] of cells) values[at] = value;
      yield { row, values };
    }
  }
  return {
    notes: wanted === undefined && others.length > 0 ? [note] : [],
    async *rows() {
      for await (const rows of rowsOf(sheet)) yield filled(rows);
    },
  };
}

const namesOf = (sheets: readonly Sheet[]): string =>
  listedInFull(sheets.map(({ name, isHidden }) => (isHidden ? `${name} (hidden)` : name)));

const widthOf = (cells: SparseRow['cells']): number =>
  [...cells.keys()].reduce((most, at) => Math.max(most, at + 1), 0);

function named(sheets: readonly Sheet[], wanted: string, file: SafeText): Sheet {
  const names = sheets.map(({ name }) => name);
  const sheet = sheets[indexOfName(names, wanted)];
  if (sheet !== undefined) return sheet;
  throw new DataError(
    'DataMalformed',
    safe`${file} has no sheet "${notData(wanted)}"; its sheets are ${fromData(listed(names.map(shownName)))}. Set data.dialect.sheet to one of them.`,
  );
}

/** The first sheet in which two rows have several cells, unlike in a description; else the first that is not empty. */
async function firstTable(
  sheets: readonly Sheet[],
  rowsOf: (sheet: Sheet) => AsyncIterable<readonly SparseRow[]>,
): Promise<{ readonly sheet: Sheet; readonly width: number } | undefined> {
  let fallback: { readonly sheet: Sheet; readonly width: number } | undefined;
  for (const sheet of sheets) {
    let [count, records, width] = [0, 0, 0];
    for await (const rows of rowsOf(sheet)) {
      for (const { cells } of rows.slice(0, SAMPLE_ROWS - count)) {
        count++;
        if (cells.size > 1) records++;
        width = Math.max(width, widthOf(cells));
      }
      if (count === SAMPLE_ROWS) break;
    }
    if (records > 1) return { sheet, width };
    if (count > 0) fallback ??= { sheet, width };
  }
  return fallback;
}
