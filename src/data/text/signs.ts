/** `-` usually stands for a missing cell. Beside `+`, it is a value. Pure. */
import type { TableRecord } from './cells.ts';

export const isSign = (cell: string): boolean => /^(\+{1,3}|-{1,3})$/.test(cell);

/** Whether a column has `+` in these records. */
export const hasPlus = (records: readonly TableRecord[], at: number): boolean =>
  records.some(({ cells }) => cells[at] === '+');
