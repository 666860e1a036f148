/** Which rows depend on each other, so that a bootstrap must draw them together. Pure. */
import type { Resampled } from '../../../api/index.ts';
import type { Dataset, Rows } from '../../data/index.ts';

/** Errors of neighbouring rows are alike. Only long periods are nearly independent, and fewer would give very wide intervals. */
const PERIODS = 10;

export interface Resampling {
  readonly unit: Resampled['unit'];
  /** For each row the number of its group, such as a patient. Periods are numbered in the order of time. Absent if all rows are independent. */
  readonly groups?: readonly number[] | undefined;
}

export const BY_ROW: Resampling = { unit: 'row' };

/** @param values for each row its group, or its time */
export const resamplingBy = (kind: 'group' | 'time', values: readonly number[]): Resampling =>
  kind === 'group' ? { unit: 'group', groups: values } : { unit: 'period', groups: periodsOf(values) };

/** For the test rows of a table. */
export function resamplingOf({ splitBy, pieceOf }: Pick<Dataset, 'splitBy' | 'pieceOf'>, test: Rows): Resampling {
  const ofTestRows = (values: ArrayLike<number>): number[] => Array.from(test, (row) => values[row] as number);
  if (splitBy?.kind === 'group' || splitBy?.kind === 'time')
    return resamplingBy(splitBy.kind, ofTestRows(splitBy.values));
  // The pieces of a long text are one row of the file.
  return { unit: 'row', groups: pieceOf && ofTestRows(pieceOf) };
}

/** For the rows with these indexes. If an index occurs several times, its copies stay together. */
export const resamplingAt = ({ unit, groups }: Resampling, indexes: readonly number[]): Resampling => ({
  unit,
  groups: indexes.map((index) => groups?.[index] ?? index),
});

/** What is drawn, numbered from 0 on without gaps: the groups in the order of their numbers, or else the rows. */
export function unitsOf(rows: number, { groups }: Resampling): { readonly units: number; unitOf(row: number): number } {
  if (groups === undefined) return { units: rows, unitOf: (row) => row };
  const numbers = new Map<number, number>();
  for (const group of Float64Array.from(groups).sort()) if (!numbers.has(group)) numbers.set(group, numbers.size);
  return { units: numbers.size, unitOf: (row) => numbers.get(groups[row] as number) as number };
}

/** Periods with about equally many rows. Rows of one time stay together, so there can be fewer than PERIODS. */
function periodsOf(times: readonly number[]): readonly number[] {
  const periodOf = new Map<number, number>();
  for (const [rank, time] of Float64Array.from(times).sort().entries())
    if (!periodOf.has(time)) periodOf.set(time, Math.floor((rank * PERIODS) / times.length));
  return times.map((time) => periodOf.get(time) as number);
}
