/** Counts the missing cells that were filled or dropped, and writes notes on them. Pure. */

import { concat, joined, type SafeText, safe } from '../safe-text.ts';
import { type Header, nameOfColumn } from './column-names.ts';
import { quotedCell } from './control-characters.ts';
import { keepAdvice } from './row-problems.ts';
import { mayBeCategory } from './values.ts';

/** Columns that a note names. */
const SHOWN_COLUMNS = 4;

export class MissingCells {
  readonly #header: Header;
  /** Number of missing cells by the index of their column. */
  readonly #counts = new Map<number, number>();
  /** The first cell that may also be a category or class. */
  #doubtful: { readonly cell: string; readonly at: number } | undefined;
  /** The first cell that is none of the model's categories. */
  #unknown: { readonly cell: string; readonly at: number; readonly result: SafeText } | undefined;
  readonly #isEmptyValue: boolean;

  /** @param isEmptyValue whether missing cells are kept as a value of their own */
  constructor(header: Header, isEmptyValue: boolean) {
    this.#isEmptyValue = isEmptyValue;
    this.#header = header;
  }

  /** @param isText whether the cell could be one of the column's categories or classes */
  add(cell: string, at: number, isText: boolean): void {
    this.#counts.set(at, (this.#counts.get(at) ?? 0) + 1);
    if (isText && mayBeCategory(cell)) this.#doubtful ??= { cell, at };
  }

  /** The model does not have this category. @param result completes "It ..." */
  addUnknown(cell: string, at: number, result: SafeText): void {
    this.#unknown ??= { cell, at, result };
  }

  /** @param rows number of rows that were kept */
  notes(rows: number, dropped: number): readonly SafeText[] {
    const name = (at: number): SafeText => (at < 0 ? safe`the labels` : safe`column ${nameOfColumn(this.#header, at)}`);
    const doubtful = this.#doubtful;
    const unknown = this.#unknown;
    return [
      ...(unknown === undefined
        ? []
        : [
            safe`${quotedCell(unknown.cell)} in ${name(unknown.at)} is none of the model's categories, and ${unknown.result}.`,
          ]),
      ...(doubtful === undefined
        ? []
        : [
            safe`${quotedCell(doubtful.cell)} in ${name(doubtful.at)} is read as missing. ${keepAdvice(doubtful.cell)}`,
          ]),
      ...(this.#isEmptyValue && dropped > 0 ? [safe`Rows without a label are left out: ${dropped}.`] : []),
      ...this.#countNotes(rows + dropped, dropped, name),
    ];
  }

  #countNotes(all: number, dropped: number, name: (at: number) => SafeText): readonly SafeText[] {
    const counts = [...this.#counts]
      .filter(([at]) => at >= 0 || !this.#isEmptyValue)
      .sort(([a, some], [b, more]) => more - some || a - b);
    const [[worst, most] = [0, 0]] = counts;
    if (most === 0) return [];
    const each = counts.slice(0, SHOWN_COLUMNS).map(([at, count]) => safe`${count} of ${all} in ${name(at)}`);
    const list = concat(joined(each), counts.length > SHOWN_COLUMNS ? safe`, ... (${counts.length} columns)` : '');
    if (this.#isEmptyValue) return [safe`Missing cells are read as empty: ${list}.`];
    return [
      ...(dropped === 0
        ? [safe`Missing cells are filled: ${list}.`]
        : [safe`Rows with missing cells are left out: ${dropped}.`, safe`Missing cells: ${list}.`]),
      ...(worst >= 0 && 2 * most > all
        ? [safe`Most cells of ${name(worst)} are missing. If it is a feature, consider adding it to data.ignore.`]
        : []),
    ];
  }
}
