/** Hides single values before quantiles or bins are taken from a column (microaggregation). Pure. */
import type { Rows } from '../split.ts';
import { roundedTo } from './round-numbers.ts';
import { fewestAmong, type Grouped, groupsOf, Holders } from './tally.ts';

interface Level {
  readonly value: number;
  /** Whether enough people have this very value. */
  readonly isShared: boolean;
}

/**
 * Replaces each value by the nearest level. A level is a value that enough people share, or else a round number in the middle of the
 * values of enough people. So the lowest and the highest values, however extreme, have no influence. Flags of 0 and 1 stay.
 * @param rows those that have these values
 */
export function coarsened(values: Float32Array, table: Grouped, rows: Rows): Float32Array {
  if (values.every((value) => value === 0 || value === 1)) return values;
  const levels = levelsOf(values, table, rows).map(({ value, isShared }, at, all) => {
    const [below, above] = [all[at - 1]?.value ?? -Infinity, all[at + 1]?.value ?? Infinity];
    const gap = Math.min(value - below, above - value);
    return isShared ? value : gap === Infinity ? 0 : roundedTo(value, gap);
  });
  return values.map((value) => nearest(levels, value));
}

/** For statistics that ignore nine extreme rows by themselves. That is not enough if these can all be of one person. */
export const coarsenedByGroups = (values: Float32Array, table: Grouped, rows: Rows): Float32Array =>
  groupsOf(table) === undefined ? values : coarsened(values, table, rows);

function levelsOf(values: Float32Array, table: Grouped, rows: Rows): readonly Level[] {
  const groups = groupsOf(table);
  const fewest = fewestAmong(table, rows);
  const sorted = values.toSorted();
  const order = groups && Int32Array.from(values.keys()).sort((a, b) => (values[a] as number) - (values[b] as number));
  const levels: Level[] = [];
  let [run, same, start] = [new Holders(), new Holders(), 0];
  for (let at = 0; at < sorted.length; at++) {
    const group = groups?.[rows[order?.[at] as number] as number];
    run.add(group);
    same.add(group);
    if (sorted[at + 1] === sorted[at]) continue;
    if (run.people >= fewest) {
      const isShared = same.people >= fewest;
      levels.push({ value: sorted[isShared ? at : Math.floor((start + at) / 2)] as number, isShared });
      [run, start] = [new Holders(), at + 1];
    }
    same = new Holders();
  }
  return levels;
}

/** @param levels ascending. @returns 0 if there are none */
function nearest(levels: readonly number[], value: number): number {
  let [low, high] = [0, levels.length - 1];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (2 * value > (levels[middle] as number) + (levels[middle + 1] as number)) low = middle + 1;
    else high = middle;
  }
  return levels[low] ?? 0;
}
