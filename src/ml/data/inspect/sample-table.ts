/** Takes a sample of a table in one pass, with memory that does not depend on its length. */
import { setImmediate } from 'node:timers/promises';
import { seeded } from '../../../lib/base/index.ts';
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { safe } from '../safe-text.ts';
import type { CellTable } from '../text/cell-table.ts';
import type { TableRecord } from '../text/cells.ts';
import type { Layout } from '../text/layout.ts';
import { hasAllColumns, isBlank } from '../text/row-writer.ts';
import { MAX_CATEGORIES } from '../text/survey.ts';
import { numberOf } from '../text/values.ts';

/** Memory for the random rows, and again for the unusual ones of each given set. */
const MAX_BYTES = 8 * 1024 * 1024;
const BYTES_PER_CELL = 32;
const MAX_LABELS = 2000;
/** A random sample could miss a small test file, so it has this many of the first rows of each given set. */
const FIRST_OF_SET = 100;

export interface TableSample {
  /** Number of records in the whole table. */
  readonly rows: number;
  /** All records of a small table. Of a large one: random ones, and the first with each label, category or fault. */
  readonly records: readonly TableRecord[];
}

const bytesOf = ({ cells }: TableRecord): number =>
  cells.reduce((sum, { length }) => sum + length + BYTES_PER_CELL, 4 * BYTES_PER_CELL);

/**
 * The same table gives the same sample.
 * @param onRecord gets all records
 * @throws DataError if it has too many rows
 */
export async function sampleTable(
  table: CellTable,
  layout: Layout,
  { limits }: ReadContext,
  onRecord: (record: TableRecord) => void,
): Promise<TableSample> {
  const random = seeded(1);
  let isUnusual = unusualRecords(table, layout);
  let set: number | undefined;
  let endOfFirst = 0;
  const unusual: TableRecord[] = [];
  let drawn: TableRecord[] = [];
  let [rows, rate, drawnBytes, unusualBytes] = [0, 1, 0, 0];
  for await (const records of table.records()) {
    for (const record of records) {
      if (record.row <= layout.above || isBlank(record)) continue;
      if (++rows > limits.rows)
        throw new DataError(
          'DataTooLarge',
          safe`${table.name} has more than ${limits.rows} rows, the limit. Use fewer.`,
        );
      onRecord(record);
      if (table.setOf?.(record.row) !== set) {
        set = table.setOf?.(record.row);
        isUnusual = unusualRecords(table, layout);
        unusualBytes = 0;
        endOfFirst = rows + FIRST_OF_SET;
      }
      // Records are copied, because a cell keeps the whole block of text in memory that it was cut from.
      if (unusualBytes < MAX_BYTES && (isUnusual(record) || rows < endOfFirst)) {
        unusual.push(structuredClone(record));
        unusualBytes += bytesOf(record);
      } else if (random() < rate) {
        drawn.push(structuredClone(record));
        drawnBytes += bytesOf(record);
      }
      if (drawnBytes <= MAX_BYTES) continue;
      rate /= 2;
      drawn = drawn.filter(() => random() < 0.5);
      drawnBytes = drawn.reduce((sum, one) => sum + bytesOf(one), 0);
    }
    // Files are read synchronously, which would keep Ctrl-C waiting.
    await setImmediate();
  }
  return { rows, records: [...unusual, ...drawn].sort((a, b) => a.row - b.row) };
}

function unusualRecords({ dialect }: CellTable, layout: Layout): (record: TableRecord) => boolean {
  const columns = [layout.labelAt, ...layout.features].map((at) => ({ at, seen: new Set<string>() }));
  return (record) => {
    let isUnusual = !hasAllColumns(record, layout);
    for (const { at, seen } of columns) {
      const [cell = '', isLabel] = [record.cells[at], at === layout.labelAt];
      if (cell !== '' && seen.size > (isLabel ? MAX_LABELS : 2 * MAX_CATEGORIES)) continue;
      if (!(isLabel || Number.isNaN(numberOf(cell, dialect.decimal))) || seen.has(cell)) continue;
      seen.add(structuredClone(cell));
      isUnusual = true;
    }
    return isUnusual;
  };
}
