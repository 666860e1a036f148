/** Reads the groups or times of a file that is scored, as training reads them. Pure. */
import { keyOfGroup, secondsOfDate } from './split-column.ts';
import { type DateOrder, type Decimal, numberOf, orderOf } from './values.ts';

/**
 * For each cell the key of its group, or its time. A time that cannot be read is NaN.
 * @param cells all of the column, since one with a day above 12 shows the order of day and month in the others
 */
export function splitValuesOf(
  kind: 'group' | 'time',
  cells: readonly string[],
  { decimal = 'point', dates }: { readonly decimal?: Decimal | undefined; readonly dates?: DateOrder | undefined },
): readonly number[] {
  const trimmed = cells.map((cell) => cell.trim());
  const order = dates ?? trimmed.map(orderOf).find(Boolean);
  if (kind === 'group') return trimmed.map((cell) => keyOfGroup(cell, decimal, order));
  const numbers = trimmed.map((cell) => numberOf(cell, decimal));
  // Dates and numbers cannot be compared.
  const hasDates = numbers.filter(Number.isNaN).length > numbers.length / 2;
  return hasDates ? trimmed.map((cell) => secondsOfDate(cell, order)) : numbers;
}
