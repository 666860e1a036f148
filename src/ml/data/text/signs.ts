/** `-` usually stands for a missing cell. Beside `+`, it is a value. Pure. */
import type { TableRecord } from './cells.ts';

export const isSign = (cell: string): boolean => /^(\+{1,3}|-{1,3})$/.test(cell);

/** The columns that have `+` in these records. */
export function columnsWithPlus(records: readonly TableRecord[]): ReadonlySet<number> {
  const columns = new Set<number>();
  for (const { cells } of records) for (const [at, cell] of cells.entries()) if (cell === '+') columns.add(at);
  return columns;
}
