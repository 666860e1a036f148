/** Notices a file that seems to be in the order of time, although no column says so. A random split then flatters a model. Pure. */
import { seeded, shuffle } from '../../../lib/base/index.ts';
import { distancesOf, isSorted, measureOf, neighboursIn, randomPairs, resemblance } from '../groups/resemblance.ts';
import type { Layout } from '../text/layout.ts';
import type { SampledColumn } from './column-roles.ts';

const STRONG = 0.5;

export const ORDER_NOTE =
  'Neighbouring rows have similar labels. If the file is in the order of time, the metrics do not hold for the future. ' +
  'Then set data.split.time to a column with dates or row numbers.';

/** For a table whose rows are held out at random. Files are often sorted by their classes, their label or a feature, which says nothing. */
export function orderNotes(
  { width, labelAt }: Layout,
  columnAt: (at: number) => SampledColumn,
  task: string,
): readonly string[] {
  if (task !== 'regression') return [];
  const labels = Float64Array.from(columnAt(labelAt).numbers);
  if (isSorted(labels)) return [];
  const [label, rows] = [measureOf(labels, true), [...labels.keys()]];
  const random = distancesOf(label, randomPairs([...shuffle(Int32Array.from(rows), seeded(1))]));
  if (resemblance(distancesOf(label, neighboursIn(rows)), random) < STRONG) return [];
  const columns = [...Array(width).keys()].filter((at) => at !== labelAt).map(columnAt);
  return columns.some((one) => !one.isIdentifier && isInRuns(one)) ? [] : [ORDER_NOTE];
}

function isInRuns(column: SampledColumn): boolean {
  const { cells } = column;
  const changes = cells.filter((cell, row) => row > 0 && cell !== cells[row - 1]).length;
  if (changes === 0 || changes >= new Set(cells.filter((cell) => cell !== '')).size) return false;
  return column.isQuantity ? isSorted(Float64Array.from(column.numbers)) : !column.isUnique(0.9);
}
