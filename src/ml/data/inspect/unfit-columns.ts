/** Stops a new Model with a column that gives the label away, or that has its values only in rows without a label. */
import type { Dataset } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { startsOf, widthOf } from '../features.ts';
import { listedInFull } from '../names.ts';
import { notData, type SafeText, safe } from '../safe-text.ts';
import type { SourceColumn } from '../schema.ts';
import type { TableSpec } from '../table-spec.ts';
import { suspectedLeaks, valueIn } from '../text/column-notes.ts';
import { ignoring } from '../typed/typed-table.ts';
import { leaks, SampledColumn } from './column-roles.ts';

/** A suspicion is checked on this many rows, of which this many numbers are read at once. */
const MAX_ROWS = 100_000;
const READ_VALUES = 1_000_000;
const MAX_SUSPECTS = 8;

/** Columns without names are not judged, since the message could not name them. @throws DataError */
export function refuseLeaks(table: Dataset, file: SafeText, { keep }: Pick<TableSpec, 'keep'>): void {
  const columns = table.schema?.columns ?? [];
  const isKept = ignoring(keep);
  const suspects = suspectedLeaks(table).filter(
    (i) => !isKept(columns[i]?.name ?? '') && columns[i]?.name !== undefined,
  );
  if (suspects.length === 0) return;
  const count = Math.min(table.rows, MAX_ROWS);
  const rows = Int32Array.from({ length: count }, (_, i) => Math.floor((i * table.rows) / count));
  const label = new SampledColumn(
    '',
    Array.from(rows, (row) => String(table.labels[row])),
    'point',
  );
  const names = suspects
    .slice(0, MAX_SUSPECTS)
    .map((i) => columnOf(table, i, rows))
    .filter((column) => leaks(column, label, table.classes === 0))
    .map(({ name }) => name);
  if (names.length === 0) return;
  throw new DataError(
    'DataMalformed',
    safe`The label of ${file} can be read off ${notData(listedInFull(names))}, so a model would learn nothing else. Add such a column to data.ignore. If it is known when you predict, add it to data.keep.`,
  );
}

function columnOf(table: Dataset, index: number, rows: Int32Array): SampledColumn {
  const columns = table.schema?.columns ?? [];
  const [column, start] = [columns[index] as SourceColumn, startsOf(columns)[index] as number];
  const cells: string[] = [];
  const step = Math.ceil(READ_VALUES / table.columns);
  for (let first = 0; first < rows.length; first += step) {
    const features = table.read(rows.subarray(first, first + step));
    for (let at = start; at < features.length; at += table.columns) cells.push(String(valueIn(features, at, column)));
  }
  return new SampledColumn(column.name ?? '', cells, 'point');
}

/** Exports of REDCap have what is asked once, such as the age, in one row, and each visit with its label in another. @throws DataError */
export function refuseEmptyColumns(table: Dataset, file: SafeText): void {
  const columns = table.schema?.columns ?? [];
  const starts = startsOf(columns);
  // The last feature of such a column says whether a cell is empty.
  let empty = columns.flatMap((column, i) =>
    column.empty === 'feature'
      ? { name: column.name ?? String(i + 1), at: (starts[i] as number) + widthOf(column) - 1 }
      : [],
  );
  for (let row = 0; row < table.rows && empty.length > 0; row++) {
    const features = table.read(Int32Array.of(row));
    empty = empty.filter(({ at }) => features[at] === 1);
  }
  if (empty.length === 0) return;
  throw new DataError(
    'DataMalformed',
    safe`These columns of ${file} are empty in every row with a label: ${notData(listedInFull(empty.map(({ name }) => name)))}. Their values are in other rows, as in an export of REDCap with repeating instruments. Copy them to the rows with labels, or add the columns to data.ignore.`,
  );
}
