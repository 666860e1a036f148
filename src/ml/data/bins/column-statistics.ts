import type { Dataset, Labels } from '../dataset.ts';
import { coarsened } from '../few-rows/coarsened.ts';
import type { Rows } from '../split.ts';

/** Bins are fitted to a sample, so that time and memory do not grow with the table. */
const MAX_ROWS = 32_768;
const MAX_VALUES = 4 * 1024 * 1024;
/** At each end of a column, one value in this many may be an outlier. */
const ROWS_PER_OUTLIER = 2000;
/** Preset tabular clips scaled labels to this size. */
export const MAX_TARGET = 8;

/** Evenly spaced rows, in the order of the file. */
export function sampledRows(rows: Rows, columns: number): Rows {
  const length = Math.min(rows.length, MAX_ROWS, Math.floor(MAX_VALUES / columns));
  const ordered = rows.toSorted();
  return Int32Array.from({ length }, (_, i) => ordered[Math.floor((i * rows.length) / length)] as number);
}

/** The values of each feature in these rows. */
export function columnsOf(table: Dataset, rows: Rows): readonly Float32Array[] {
  const { columns } = table;
  const features = table.read(rows);
  return Array.from({ length: columns }, (_, column) =>
    new Float32Array(rows.length).map((_zero, row) => features[row * columns + column] as number),
  );
}

/** Replaces the `count` lowest and highest values by the next ones; undefined if all would then be equal. */
export function winsorized(values: Float32Array, count: number): Float32Array | undefined {
  const sorted = values.toSorted();
  const [low = 0, high = 0] = [sorted[count], sorted.at(-1 - count)];
  return low < high ? values.map((value) => Math.min(high, Math.max(low, value))) : undefined;
}

/** In a column that is constant otherwise, the rare values are all that it says, and stay. */
export const withoutOutliers = (values: Float32Array): Float32Array =>
  winsorized(values, Math.ceil(values.length / ROWS_PER_OUTLIER)) ?? values;

/** Standardises quantities without their outliers. With a long tail the factor is lower, so that only outliers exceed MAX_TARGET. */
export function robustTargetScaling(labels: Labels): { readonly offset: number; readonly factor: number } {
  const values = withoutOutliers(new Float32Array(labels));
  const { mean, deviation } = momentsOf(values);
  const spread = values.reduce((most, value) => Math.max(most, Math.abs(value - mean) / MAX_TARGET), deviation);
  return { offset: mean, factor: 1 / (spread || 1) };
}

/** The same from labels that several people share. */
export function coarseTargetScaling(table: Dataset, rows: Rows): ReturnType<typeof robustTargetScaling> {
  const sample = sampledRows(rows, 1);
  return robustTargetScaling(
    coarsened(
      Float32Array.from(sample, (row) => table.labels[row] as number),
      table,
      sample,
    ),
  );
}

export function momentsOf(values: Float32Array): { readonly mean: number; readonly deviation: number } {
  const mean = values.reduce((sum, value) => sum + value, 0) / values.length;
  const squares = values.reduce((sum, value) => sum + (value - mean) * (value - mean), 0);
  return { mean, deviation: Math.sqrt(squares / values.length) };
}

/**
 * The edges of at most `bins` bins, from the lowest value to the highest. A value counts by the root of its frequency, so that a column
 * of mostly zeros still gets several bins.
 */
export function quantileEdges(values: Float32Array, bins: number): number[] {
  const counts = new Map<number, number>();
  for (const value of values.toSorted()) counts.set(value, (counts.get(value) ?? 0) + 1);
  const total = [...counts.values()].reduce((sum, count) => sum + Math.sqrt(count), 0);
  const edges: number[] = [];
  let [seen, reached] = [0, -1];
  for (const [value, count] of counts) {
    seen += Math.sqrt(count);
    const level = Math.floor((seen / total) * bins);
    if (level > reached) edges.push(value);
    reached = level;
  }
  return edges;
}

export function countOf(values: Float32Array | Float64Array, holds: (value: number) => boolean): number {
  let count = 0;
  for (const value of values) if (holds(value)) count++;
  return count;
}
