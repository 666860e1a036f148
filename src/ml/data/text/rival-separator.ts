/**
 * Some rows have blanks and another separator in regular places, as `2024-01-01 10:00,class 1` has. Without a header, blanks can win
 * by mistake. The rows of stored Models depend on that decision, so it stays, and the user is told of the doubt. Pure.
 */
import type { Separator, TableRecord } from './cells.ts';
import { hasOtherComma, type Lines, recordsIn, SEPARATORS, usualWidth, withoutComments } from './dialect.ts';
import { plainNumber } from './values.ts';

const MAX_LINES = 50;
/** The other lines can be titles, or rows with faults. */
const REGULAR_SHARE = 0.8;

/** For a table that is read as separated by blanks: another separator that fits its rows too. */
export function rivalOfBlanks(head: Lines): Separator | undefined {
  const lines = withoutComments(head, ({ text }) => text).slice(0, MAX_LINES);
  const words = recordsIn(lines, 'blanks');
  return SEPARATORS.find(
    (separator) =>
      separator !== 'blanks' &&
      lines.some(({ text }) => text.includes(separator)) &&
      fits(separator, recordsIn(lines, separator), words),
  );
}

/** @param words the same lines, split at blanks */
function fits(separator: Separator, records: readonly TableRecord[], words: readonly TableRecord[]): boolean {
  const width = usualWidth(records);
  const isFull = ({ cells }: TableRecord): boolean => cells.length === width && cells.filter(Boolean).length > 1;
  const full = records.filter(isFull);
  if (full.length === 0 || full.length < REGULAR_SHARE * records.length) return false;
  // Only blanks split a header such as `name age`, above `Smith,John 34`.
  if (records[0]?.cells.length === 1 && words[0]?.cells.length === usualWidth(words)) return false;
  // Tabs are blanks too, so both can give the same cells.
  if (separator === '\t' && width === usualWidth(words)) return false;
  if (separator === ',' && !words.slice(1).some(({ cells }) => cells.some(hasOtherComma))) return false;
  return !full.every(({ cells }) => cells.some(hasSeveralNumbers));
}

/** Nobody means `18.0 8 307.0` as one cell. */
function hasSeveralNumbers(cell: string): boolean {
  const words = cell.split(/\s+/);
  return words.length > 1 && words.every((word) => !Number.isNaN(plainNumber(word)));
}
