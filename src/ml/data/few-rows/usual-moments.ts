/** Means and deviations from which nobody can work out an extreme value, or the values of a column that few people have. Pure. */
import type { Dataset } from '../dataset.ts';
import type { Rows } from '../split.ts';
import { fewestAmong, type Grouped, groupsOf, MIN_ROWS, peopleIn } from './tally.ts';

/** Numbers that are read at once. */
const READ_VALUES = 64 * 1024;

/** Its features are NaN where a row has no value. */
type Measured = Grouped & Pick<Dataset, 'columns' | 'read'>;

export interface Moments {
  /** NaN if too few people have a value. Without a deviation, it can be the value of one of them. */
  readonly mean: number;
  /** 0 if too few people have a value, or another value than all others. */
  readonly deviation: number;
  /** The distance of the farthest value from the mean. It must not leave. */
  readonly reach: number;
}

/**
 * For each feature. Values count as if they were at most one range outside the range of all but the nine most extreme people at each
 * end. Round the results before they leave.
 */
export function usualMoments(table: Measured, rows: Rows): readonly Moments[] {
  const { columns } = table;
  const groups = groupsOf(table);
  // In the order of the file, which is faster on disk.
  const ordered = rows.toSorted();
  const [highest, lowest] = [new Extremes(columns), new Extremes(columns)];
  const cells = new Int32Array(columns);
  eachValue(table, ordered, (value, feature, row) => {
    const person = groups === undefined ? row : (groups[row] as number) | 0;
    highest.add(feature, value, person);
    lowest.add(feature, -value, person);
    (cells[feature] as number)++;
  });
  const [fewest, people] = [fewestAmong(table, ordered), peopleIn(table, ordered, 4 * MIN_ROWS)];
  const [from, to] = [new Float64Array(columns).fill(Number.NaN), new Float64Array(columns)];
  cells.forEach((count, feature) => {
    if (highest.at(feature, fewest - 1) === -Infinity) return;
    // A flag of 0 and 1 has no value to hide. Of few values, the inner half is the least that shows their spread.
    const isFlag = lowest.at(feature, 0) === 0 && highest.at(feature, 0) === 1;
    const few = isFlag ? 0 : Math.min(MIN_ROWS - 1, Math.floor(Math.min(count, people) / 4));
    const [low, high] = [-lowest.at(feature, few), highest.at(feature, few)];
    if (low <= high) [from[feature], to[feature]] = [2 * low - high, 2 * high - low];
  });
  const [sums, squares] = [new Float64Array(columns), new Float64Array(columns)];
  eachValue(table, ordered, (value, feature) => {
    const above = Math.max(0, Math.min(to[feature] as number, value) - (from[feature] as number));
    (sums[feature] as number) += above;
    (squares[feature] as number) += above * above;
  });
  return Array.from(cells, (count, feature) => {
    const above = (sums[feature] as number) / count;
    const mean = (from[feature] as number) + above;
    const deviation = Math.sqrt(Math.max(0, (squares[feature] as number) / count - above * above) || 0);
    return { mean, deviation, reach: Math.max(highest.at(feature, 0) - mean, mean + lowest.at(feature, 0)) };
  });
}

/** The same for the labels of a regression. */
export const labelMoments = (table: Dataset, rows: Rows): Moments =>
  usualMoments(
    { ...table, columns: 1, read: (some) => Float32Array.from(some, (row) => table.labels[row] as number) },
    rows,
  )[0] as Moments;

function eachValue(table: Measured, rows: Rows, use: (value: number, feature: number, row: number) => void): void {
  const { columns } = table;
  const step = Math.ceil(READ_VALUES / columns);
  for (let start = 0; start < rows.length; start += step) {
    const some = rows.subarray(start, start + step);
    const features = table.read(some);
    for (let at = 0, i = 0; at < some.length; at++) {
      for (let feature = 0; feature < columns; feature++) {
        const value = features[i++] as number;
        if (!Number.isNaN(value)) use(value, feature, some[at] as number);
      }
    }
  }
}

/** For each feature, the highest values of MIN_ROWS different people, in descending order. */
class Extremes {
  readonly #values: Float32Array;
  readonly #people: Int32Array;

  constructor(features: number) {
    this.#values = new Float32Array(features * MIN_ROWS).fill(-Infinity);
    this.#people = new Int32Array(features * MIN_ROWS);
  }

  add(feature: number, value: number, person: number): void {
    const [values, people] = [this.#values, this.#people];
    const first = feature * MIN_ROWS;
    const last = first + MIN_ROWS - 1;
    if (value <= (values[last] as number)) return;
    let at = first;
    while (at < last && people[at] !== person) at++;
    if (value <= (values[at] as number)) return;
    for (; at > first && (values[at - 1] as number) < value; at--) {
      values[at] = values[at - 1] as number;
      people[at] = people[at - 1] as number;
    }
    values[at] = value;
    people[at] = person;
  }

  /** @returns -Infinity if fewer people have a value */
  at(feature: number, rank: number): number {
    return this.#values[feature * MIN_ROWS + rank] as number;
  }
}
