/** The columns of a table that `data.text` names. Pure. */
import { type IsIgnored, ignoring } from '../typed/typed-table.ts';
import type { TableRecord } from './cells.ts';
import { isListed } from './values.ts';

/** The text of a record: its cells that are not missing, one on each line. NA and the like are texts unless they are listed. */
export const joinedText = (
  { cells }: TableRecord,
  places: readonly number[],
  missingValues?: readonly string[],
): string =>
  places
    .map((at) => cells[at] ?? '')
    .filter((cell) => cell !== '' && !isListed(cell, missingValues))
    .join('\n')
    // Line breaks in quotes depend on the system that has saved the file.
    .replaceAll('\r\n', '\n');

/** Whether a field of the spec names a column by its place. */
export const isPlace = (name: string): boolean => /^(first|last|\d+)$/i.test(name);

/** Leaves out all other columns, so that they need not be readable. Undefined if a column is known only by its place. */
export function allBut(used: readonly string[]): IsIgnored | undefined {
  if (used.some(isPlace)) return undefined;
  const isUsed = ignoring(used);
  return (name) => !isUsed(name);
}
