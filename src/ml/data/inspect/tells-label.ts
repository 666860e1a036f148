/** Tests whether one column says something about the label. Pure. */
import { seeded, shuffle } from '../../../lib/base/index.ts';
import { ranksOf, type SampledColumn } from './column-roles.ts';

const MAX_ROWS = 5000;
const MAX_BINS = 16;
const SHUFFLES = 30;
/** A column must explain more than it does with shuffled labels: by this many standard deviations, and by this share of the rest. */
const SIGNIFICANCE = 5;
const MIN_SHARE = 0.05;

/** Each label as a vector with one entry that is not 0: a 1 for its class, or the rank of its quantity. */
interface Target {
  readonly axis: string;
  readonly length: number;
}

/**
 * A permutation test, with a fixed seed. It groups the rows by the column's values, or by ranges of its numbers, and measures how much
 * of the labels' variance lies between the groups. It misses columns that matter only together with others.
 */
export function tellsLabel(column: SampledColumn, label: SampledColumn, isRegression: boolean): boolean {
  const quantities = isRegression ? label.numbers : [];
  const labelled = [...label.cells.keys()].filter((row) => label.cells[row] !== '' && !Number.isNaN(quantities[row]));
  const step = Math.ceil(labelled.length / MAX_ROWS);
  const rows = labelled.filter((_, at) => at % step === 0);
  const targets: readonly Target[] = isRegression
    ? ranksOf(rows.map((row) => quantities[row] as number)).map((length) => ({ axis: '', length }))
    : rows.map((row) => ({ axis: label.cells[row] as string, length: 1 }));
  const groups = groupsOf(column, rows);
  const order = Int32Array.from(rows.keys());
  const explainedBy = (parts: readonly (readonly number[])[]): number =>
    parts.reduce((sum, part) => sum + explained(part.map((at) => targets[order[at] as number] as Target)), 0);
  const found = explainedBy(groups);
  const random = seeded(1);
  const byChance = Array.from({ length: SHUFFLES }, () => {
    shuffle(order, random);
    return explainedBy(groups);
  });
  const mean = byChance.reduce((sum, one) => sum + one, 0) / SHUFFLES;
  const deviation = Math.sqrt(byChance.reduce((sum, one) => sum + (one - mean) ** 2, 0) / SHUFFLES);
  const rest = targets.reduce((sum, { length }) => sum + length ** 2, 0) - mean;
  // Without any variance left, the difference is an error of rounding.
  return rest > 0.5 && found - mean > Math.max(SIGNIFICANCE * deviation, MIN_SHARE * rest);
}

/** The sum of squares that the mean of these targets explains. */
function explained(targets: readonly Target[]): number {
  const sums = new Map<string, number>();
  for (const { axis, length } of targets) sums.set(axis, (sums.get(axis) ?? 0) + length);
  return [...sums.values()].reduce((total, sum) => total + sum ** 2, 0) / targets.length;
}

/** Places among `rows`. Numbers and dates are grouped by their quantiles, and other cells, also empty ones, by their text. */
function groupsOf(column: SampledColumn, rows: readonly number[]): readonly (readonly number[])[] {
  const { numbersOrDates: values, cells } = column;
  const measured = rows.filter((row) => !Number.isNaN(values[row]));
  const ranks = ranksOf(measured.map((row) => values[row] as number));
  const bins = Math.min(MAX_BINS, Math.ceil(Math.sqrt(measured.length) / 2));
  const binOf = new Map(measured.map((row, at) => [row, Math.floor(((ranks[at] as number) * bins) / measured.length)]));
  const groupOf = (row: number): number | string | undefined => binOf.get(row) ?? cells[row];
  return [...Map.groupBy(rows.keys(), (at) => groupOf(rows[at] as number)).values()];
}
