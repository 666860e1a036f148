/** Computes the profile of a table. What too few people have is treated as if it were not there, so no share reveals their number. Pure. */
import { columnsOf, momentsOf, sampledRows } from '../bins/column-statistics.ts';
import { suggestBins } from '../bins/suggest-bins.ts';
import type { Dataset } from '../dataset.ts';
import { startsOf, valueWidthOf } from '../features.ts';
import { coarsenedByGroups } from '../few-rows/coarsened.ts';
import { commonCounts, MIN_ROWS } from '../few-rows/tally.ts';
import type { SourceColumn } from '../schema.ts';
import type { Rows } from '../split.ts';
import { type ColumnProfile, MAX_SHARES, MIN_PROFILED_ROWS, type NumberProfile, type Profile } from './profile.ts';

/** A value lies apart if it has this share of the cells, and is this many deviations from the others, which take this many values. */
const APART = { share: 0.02, deviations: 3.5, values: 8 } as const;

/** In deviations of the values without the most extreme ones. */
const FAR_DEVIATIONS = 10;

type Statistics = Omit<ColumnProfile, 'name'>;

/** @param table read by a declared schema */
export function profileOf(table: Dataset): Profile {
  if (table.rows < MIN_PROFILED_ROWS) return { columns: [] };
  const { columns = [], classes, label = 'label' } = table.schema ?? {};
  const all = Int32Array.from({ length: table.rows }, (_, row) => row);
  const rows = sampledRows(all, table.columns);
  const features = columnsOf(table, rows);
  const starts = startsOf(columns);
  const quantities = columns.filter(({ kind }) => kind === 'number' || kind === 'date').length;
  const labels = Float32Array.from(rows, (row) => table.labels[row] ?? 0);
  const sample = { table, rows };
  const ofLabels =
    classes === undefined
      ? { numbers: numbersOf(coarsenedByGroups(labels, table, rows), 0, rowsWith(labels, sample)) }
      : sharesOf(sample, classes, (at) => labels[at] as number, rows.length);
  return {
    rows: Number(table.rows.toPrecision(2)),
    columns: columns.map((column, at) => ({
      name: column.name ?? String(at + 1),
      ...statisticsOf(sample, column, features.slice(starts[at], starts[at + 1]), quantities),
    })),
    label: { name: label, ...ofLabels },
  };
}

/** The rows from which the statistics come. */
interface Sample {
  readonly table: Dataset;
  readonly rows: Rows;
}

/** Only all rows are 100 %, and only none are 0 %. */
const percentOf = (count: number, all: number): number =>
  count === all ? 100 : Math.min(99, Math.max(1, Math.round((100 * count) / all)));

function statisticsOf(
  sample: Sample,
  column: SourceColumn,
  features: readonly Float32Array[],
  quantities: number,
): Statistics {
  const { table, rows } = sample;
  const [first = new Float32Array()] = features;
  const isEmpty = features[valueWidthOf(column)];
  const isPresent = (_: number, at: number): boolean => isEmpty?.[at] !== 1;
  const [present = 0, missing = 0] = commonCounts(table, rows, 2, (row, at) => [Number(!isPresent(row, at))]);
  if (present === 0) return { empty: 100 };
  const empty = missing === 0 ? {} : { empty: percentOf(missing, rows.length) };
  const { kind, categories, origin = 0 } = column;
  const truthAt = (at: number): number => (isPresent(0, at) ? (first[at] as number) : -1);
  if (kind === 'boolean') return { ...empty, ...sharesOf(sample, ['false', 'true'], truthAt, present) };
  const categoryAt = (at: number): number => features.findIndex((feature) => feature[at] === 1);
  if (categories !== undefined) return { ...empty, ...sharesOf(sample, categories, categoryAt, present) };
  const [exact, withValue] = [first.filter(isPresent), rows.filter(isPresent)];
  const values = coarsenedByGroups(exact, table, withValue);
  const numbers = numbersOf(values, origin, rowsWith(exact, { table, rows: withValue }));
  const quantiles = numbers.deviation > 0 ? suggestBins(values, origin, quantities) : undefined;
  return { ...empty, numbers: { ...numbers, ...(quantiles && quantiles.length > 1 && { quantiles }) } };
}

/** @param indexAt which of the names a row of the sample has, if any */
function sharesOf(
  { table, rows }: Sample,
  names: readonly string[],
  indexAt: (at: number) => number,
  cells: number,
): Statistics {
  const counts = commonCounts(table, rows, names.length, (_, at) => [indexAt(at)]);
  const listed = names
    .map((name, at) => ({ name, count: counts[at] as number }))
    .filter(({ count }) => count > 0)
    .sort((a, b) => b.count - a.count)
    .slice(0, MAX_SHARES);
  const counted = listed.reduce((sum, { count }) => sum + count, 0);
  const all = cells - counted < MIN_ROWS ? counted : cells;
  return { shares: listed.map(({ name, count }) => ({ name, percent: percentOf(count, all) })) };
}

/** How many rows really have a value, or 0 if too few people do. Coarsening moves all extreme values to one that nobody need have. */
const rowsWith =
  (exact: Float32Array, { table, rows }: Sample) =>
  (value: number): number =>
    commonCounts(table, rows, 1, (_, at) => [exact[at] === value ? 0 : -1])[0] ?? 0;

function countsOf(values: Float32Array): ReadonlyMap<number, number> {
  const counts = new Map<number, number>();
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1);
  return counts;
}

/**
 * Drops rare outliers, such as nine ages of 999. Others could work them out from mean and deviation, and they would spoil the scaling.
 * Only the lowest and the highest nine values can be dropped, and a value that MIN_ROWS rows have stays.
 */
function withoutFewFar(values: Float32Array): Float32Array {
  const sorted = values.toSorted();
  const few = Math.min(MIN_ROWS - 1, Math.floor(values.length / 4));
  const { mean, deviation } = momentsOf(sorted.subarray(few, values.length - few));
  const [low = 0, high = 0] = [sorted[few], sorted.at(-1 - few)];
  const counts = countsOf(values);
  const isFar = (value: number): boolean =>
    (value < low || value > high) && Math.abs(value - mean) > FAR_DEVIATIONS * deviation;
  return values.filter((value) => !isFar(value) || (counts.get(value) ?? 0) >= MIN_ROWS);
}

/** Mean and deviation are rounded to the second digit of the deviation. @param origin what was subtracted from the values */
function numbersOf(all: Float32Array, origin: number, exactCountOf: (value: number) => number): NumberProfile {
  const values = withoutFewFar(all);
  const counts = countsOf(values);
  const [commonest, count] = [...counts].reduce((most, one) => (one[1] > most[1] ? one : most));
  const value = Number(commonest.toPrecision(7)) + origin;
  const others = values.filter((one) => one !== commonest);
  if (others.length < MIN_ROWS && (count >= MIN_ROWS || others.length === 0)) return { mean: value, deviation: 0 };
  const { mean, deviation } = momentsOf(values);
  const step = 10 ** (Math.floor(Math.log10(deviation)) - 1);
  const rounded = (number: number): number => Number((Math.round(number / step) * step).toPrecision(15)) || 0;
  const rest = momentsOf(others);
  const exactCount = exactCountOf(commonest);
  const isApart =
    exactCount >= Math.max(MIN_ROWS, APART.share * values.length) &&
    counts.size > APART.values &&
    Math.abs(commonest - rest.mean) > APART.deviations * rest.deviation;
  return {
    mean: rounded(mean + origin),
    deviation: rounded(deviation),
    ...(isApart && { apart: { value, percent: percentOf(exactCount, values.length) } }),
  };
}
