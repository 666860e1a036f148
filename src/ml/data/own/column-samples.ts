/** Samples the numbers of a table, column by column. */
import type { Dataset } from '../dataset.ts';
import { valueWidthOf, widthOf } from '../features.ts';
import type { SourceColumn } from '../schema.ts';

const MAX_ROWS = 2000;
const MAX_CELLS = 1_000_000;

/** Where the numbers of a column lie. */
export interface Spread {
  readonly mean: number;
  readonly deviation: number;
  /** Absent if only mean and deviation are declared. */
  readonly range?: readonly [number, number];
}

export function spreadOf(values: Float64Array): Required<Spread> {
  const mean = values.reduce((sum, value) => sum + value, 0) / values.length;
  const squares = values.reduce((sum, value) => sum + (value - mean) ** 2, 0);
  const sorted = values.toSorted();
  return { mean, deviation: Math.sqrt(squares / values.length), range: [sorted[0] ?? 0, sorted.at(-1) ?? 0] };
}

/** Rows at equal distances, since a file may be sorted. */
function sampledRows({ rows, columns }: Dataset): Int32Array {
  const length = Math.min(rows, MAX_ROWS, Math.ceil(MAX_CELLS / columns));
  return Int32Array.from({ length }, (_, i) => Math.floor((i * rows) / length));
}

/** The values of each column as the file has them, without cells that are marked as empty; undefined for categories and booleans. */
export function columnSamples(table: Dataset, columns: readonly SourceColumn[]): (Float64Array | undefined)[] {
  const rows = sampledRows(table);
  const features = table.read(rows);
  let next = 0;
  return columns.map((column) => {
    const { kind, origin = 0 } = column;
    const at = next;
    next += widthOf(column);
    if (kind !== 'number' && kind !== 'date') return undefined;
    const values = Float64Array.from(rows, (_, row) => (features[row * table.columns + at] ?? 0) + origin);
    if (column.empty !== 'feature') return values;
    return values.filter((_, row) => features[row * table.columns + at + valueWidthOf(column)] !== 1);
  });
}

/** For arrays, whose features share one unit. Zero is the same in any unit, and is left out. */
export const pooledSample = (table: Dataset): Float64Array =>
  Float64Array.from(table.read(sampledRows(table)).filter((value) => value !== 0));

export const labelSample = (table: Dataset): Float64Array =>
  Float64Array.from(sampledRows(table), (row) => table.labels[row] ?? 0);
