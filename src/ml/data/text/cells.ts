/** Splits the lines of a table into cells, which may be quoted as in RFC 4180. Pure. */

import { plainNumber } from './values.ts';

/** What separates cells; `blanks` is any sequence of spaces and tabs. */
export type Separator = ',' | ';' | '\t' | '|' | 'blanks';

const QUOTE = '"';
/** Maximum length of a record with a quoted line break. In a longer one, a closing quote is missing. */
const MAX_QUOTED = 64 * 1024;

/** The trimmed cells of a line; undefined if it ends inside quotes, so that the record continues on the next line. */
export function cellsOf(line: string, separator: Separator): string[] | undefined {
  if (line.includes(QUOTE)) return quotedCells(separator === 'blanks' ? line.trim() : line, separator);
  const cells = separator === 'blanks' ? line.trim().split(/\s+/) : line.split(separator);
  for (let i = 0; i < cells.length; i++) cells[i] = (cells[i] as string).trim();
  return cells;
}

function quotedCells(line: string, separator: Separator): string[] | undefined {
  const cells: string[] = [];
  const isEnd = (at: number): boolean =>
    separator === 'blanks' ? line[at] === ' ' || line[at] === '\t' : line[at] === separator;
  for (let at = 0; ; at++) {
    // Leading whitespace is not part of the cell.
    while (at < line.length && !isEnd(at) && line[at]?.trim() === '') at++;
    if (separator === 'blanks') while (at < line.length && isEnd(at)) at++;
    let cell = '';
    if (line[at] === QUOTE) {
      for (at++; ; at++) {
        const end = line.indexOf(QUOTE, at);
        if (end < 0) return undefined;
        cell += line.slice(at, end);
        at = end + 1;
        // Two quotes inside a quoted cell stand for one.
        if (line[at] !== QUOTE) break;
        cell += QUOTE;
      }
    }
    const start = at;
    while (at < line.length && !isEnd(at)) at++;
    cells.push((cell + line.slice(start, at)).trim());
    if (at >= line.length) return cells;
  }
}

/** A record of a table, and the number of the line on which it starts, counted from 1. */
export interface TableRecord {
  readonly cells: readonly string[];
  readonly row: number;
  /** Whether a quoted cell contains whole records, because a quote before them is not closed. */
  readonly hasRecords?: boolean;
  /** In a table to predict: the cells before a mapping. */
  readonly stored?: readonly string[];
}

/** Combines lines into records. Most records are one line; those with a line break inside quotes have several. */
export class RecordReader {
  readonly #separator: Separator;
  #open: { readonly lines: string[]; readonly row: number; length: number } | undefined;

  constructor(separator: Separator) {
    this.#separator = separator;
  }

  /** The line on which the current record starts, if its quotes are not closed yet. */
  get openSince(): number | undefined {
    return this.#open?.row;
  }

  /** Whether the current record is longer than is possible: a closing quote is missing. */
  get isOverlong(): boolean {
    return (this.#open?.length ?? 0) > MAX_QUOTED;
  }

  /** The record that ends on this line; undefined if none does, or if the line is blank. */
  add(line: string, row: number): TableRecord | undefined {
    if (this.#open !== undefined) return this.#continue(this.#open, line);
    if (line.trim() === '') return undefined;
    const cells = cellsOf(line, this.#separator);
    if (cells !== undefined) return { cells, row };
    this.#open = { lines: [line], row, length: line.length };
    return undefined;
  }

  #continue(open: { readonly lines: string[]; readonly row: number; length: number }, line: string) {
    open.lines.push(line);
    open.length += line.length + 1;
    // The line starts inside quotes. It is tried alone, since splitting the whole record for each line would take quadratic time.
    if (!line.includes(QUOTE) || cellsOf(QUOTE + line, this.#separator) === undefined) return undefined;
    const cells = cellsOf(open.lines.join('\n'), this.#separator) ?? [];
    this.#open = undefined;
    const hasRecords = open.lines.slice(1, -1).some((inner) => isAlike(cellsOf(inner, this.#separator) ?? [], cells));
    return { cells, row: open.row, ...(hasRecords ? { hasRecords } : {}) };
  }
}

/** Whether two lists of cells have the same length, and numbers in the same places. */
function isAlike(some: readonly string[], others: readonly string[]): boolean {
  if (some.length !== others.length) return false;
  const numbers = others.flatMap((cell, i) => (Number.isNaN(plainNumber(cell)) ? [] : [i]));
  return numbers.length > 0 && numbers.every((i) => !Number.isNaN(plainNumber(some[i] ?? '')));
}
