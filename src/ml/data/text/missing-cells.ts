/** Counts the missing cells that were filled or dropped, and writes notes on them. Pure. */
import { nameOfColumn } from './column-names.ts';
import { quotedCell } from './control-characters.ts';
import { keepAdvice } from './row-problems.ts';
import { mayBeCategory } from './values.ts';

/** Columns that a note names. */
const SHOWN_COLUMNS = 4;

export class MissingCells {
  readonly #names: readonly string[] | undefined;
  /** Number of missing cells by the index of their column. */
  readonly #counts = new Map<number, number>();
  /** The first cell that may also be a category or class. */
  #doubtful: { readonly cell: string; readonly at: number } | undefined;
  /** The first cell that is none of the model's categories. */
  #unknown: { readonly cell: string; readonly at: number; readonly result: string } | undefined;
  readonly #isEmptyValue: boolean;

  /** @param isEmptyValue whether missing cells are kept as a value of their own */
  constructor(names: readonly string[] | undefined, isEmptyValue: boolean) {
    this.#isEmptyValue = isEmptyValue;
    this.#names = names;
  }

  /** @param isText whether the cell could be one of the column's categories or classes */
  add(cell: string, at: number, isText: boolean): void {
    this.#counts.set(at, (this.#counts.get(at) ?? 0) + 1);
    if (isText && mayBeCategory(cell)) this.#doubtful ??= { cell, at };
  }

  /** The model does not have this category. @param result completes "It ..." */
  addUnknown(cell: string, at: number, result: string): void {
    this.#unknown ??= { cell, at, result };
  }

  /** @param rows number of rows that were kept */
  notes(rows: number, dropped: number): readonly string[] {
    const name = (at: number): string => (at < 0 ? 'the labels' : `column ${nameOfColumn(this.#names, at)}`);
    const doubtful = this.#doubtful;
    const unknown = this.#unknown;
    return [
      ...(unknown === undefined
        ? []
        : [
            `${quotedCell(unknown.cell)} in ${name(unknown.at)} is none of the model's categories, and ${unknown.result}.`,
          ]),
      ...(doubtful === undefined
        ? []
        : [`${quotedCell(doubtful.cell)} in ${name(doubtful.at)} is read as missing. ${keepAdvice(doubtful.cell)}`]),
      ...(this.#isEmptyValue && dropped > 0 ? [`Rows without a label are left out: ${dropped}.`] : []),
      ...this.#countNotes(rows + dropped, dropped, name),
    ];
  }

  #countNotes(all: number, dropped: number, name: (at: number) => string): readonly string[] {
    const counts = [...this.#counts]
      .filter(([at]) => at >= 0 || !this.#isEmptyValue)
      .sort(([a, some], [b, more]) => more - some || a - b);
    const [[worst, most] = [0, 0]] = counts;
    if (most === 0) return [];
    const each = counts.slice(0, SHOWN_COLUMNS).map(([at, count]) => `${count} of ${all} in ${name(at)}`);
    const list = each.join(', ') + (counts.length > SHOWN_COLUMNS ? `, ... (${counts.length} columns)` : '');
    if (this.#isEmptyValue) return [`Missing cells are read as empty: ${list}.`];
    return [
      ...(dropped === 0
        ? [`Missing cells are filled: ${list}.`]
        : [`Rows with missing cells are left out: ${dropped}.`, `Missing cells: ${list}.`]),
      ...(worst >= 0 && 2 * most > all
        ? [`Most cells of ${name(worst)} are missing. If it is a feature, consider adding it to data.ignore.`]
        : []),
    ];
  }
}
