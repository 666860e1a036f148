/** Measures how alike pairs of rows are in one column. Pure. */

/** A column in the form in which rows are compared: the ranks of its numbers, or codes of its words. NaN is a missing cell. */
export interface Measure {
  readonly values: Float64Array;
  readonly isOrdered: boolean;
}

/** Two lists of rows. Each row of the first is compared with the one at the same place in the second. */
export type Pairs = readonly [readonly number[], readonly number[]];

/** Fewer standard errors can be chance, since many columns are compared with many others. */
const SIGNIFICANCE = 3.5;

export const neighboursIn = (rows: readonly number[]): Pairs => [rows.slice(0, -1), rows.slice(1)];

export const joinPairs = (all: readonly Pairs[]): Pairs => [all.flatMap(([a]) => a), all.flatMap(([, b]) => b)];

/** Equal numbers get the mean of their ranks. Ranks keep an outlier from deciding. */
export function measureOf(numbers: Float64Array, isOrdered: boolean): Measure {
  if (!isOrdered) return { values: numbers, isOrdered };
  const sorted = numbers.filter((value) => !Number.isNaN(value)).sort();
  const ranks = new Map<number, number>();
  for (let first = 0, end = 0; first < sorted.length; first = end) {
    while (sorted[end] === sorted[first]) end++;
    ranks.set(sorted[first] as number, (first + end) / 2 / sorted.length);
  }
  return { values: numbers.map((value) => ranks.get(value) ?? Number.NaN), isOrdered };
}

interface Distances {
  readonly count: number;
  readonly mean: number;
  readonly variance: number;
}

export function distancesOf({ values, isOrdered }: Measure, [first, second]: Pairs): Distances {
  let [count, sum, squares] = [0, 0, 0];
  for (let at = 0; at < first.length; at++) {
    const difference = (values[first[at] as number] as number) - (values[second[at] as number] as number);
    if (Number.isNaN(difference)) continue;
    const distance = isOrdered ? difference * difference : Number(difference !== 0);
    count++;
    sum += distance;
    squares += distance * distance;
  }
  const mean = sum / (count || 1);
  return { count, mean, variance: squares / (count || 1) - mean * mean };
}

/**
 * 1 if the two rows of all pairs are equal, and 0 if they differ as much as random rows do, or if chance could explain it. For numbers
 * it is a correlation of ranks, and for words Cohen's kappa.
 * @param near pairs that are alike for another reason. Only what exceeds their resemblance counts
 */
export function resemblance(pairs: Distances, random: Distances, near = random): number {
  if (random.mean < 1e-9 || pairs.count === 0) return 0;
  const other = near.count > 0 && near.mean < random.mean ? near : random;
  const gain = other.mean - pairs.mean;
  const error = Math.sqrt(other.variance / pairs.count + other.variance / other.count);
  return gain > SIGNIFICANCE * error ? gain / random.mean : 0;
}

/** Pairs of rows that are far apart in a list, whose order must be random. There are enough for a precise mean. */
export function randomPairs(rows: readonly number[]): Pairs {
  const turns = Math.min(rows.length >> 1, Math.ceil(4000 / rows.length));
  return joinPairs(
    Array.from({ length: turns }, (_, turn) => [
      rows,
      rows.map((_, at) => rows[(at + turn + 1) % rows.length] as number),
    ]),
  );
}

/** Whether the numbers only rise or only fall. NaN does not count. */
export function isSorted(numbers: Float64Array): boolean {
  const known = numbers.filter((value) => !Number.isNaN(value));
  const steps = known.slice(1).map((value, at) => value - (known[at] as number));
  return steps.every((step) => step >= 0) || steps.every((step) => step <= 0);
}
