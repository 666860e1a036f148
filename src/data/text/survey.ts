/** Infers the types of a table's columns from all of its rows. */
import { DataError } from '../errors.ts';
import { plainText } from '../names.ts';
import type { SourceColumn } from '../schema.ts';
import type { TableRecord } from './cells.ts';
import { escapeInvisible, hasControlCharacter, isGarbled } from './control-characters.ts';
import { needsOrigin, originOf } from './origin.ts';
import { splitUnit, unitOf } from './units.ts';
import { booleanOf, type DateOrder, type Decimal, dateOf, isMissing, needsOrder, numberOf, orderOf } from './values.ts';

/** Maximum number of categories in a column. */
export const MAX_CATEGORIES = 256;

export interface SurveyOptions {
  readonly file: string;
  readonly decimal: Decimal;
  readonly dates?: DateOrder | undefined;
  /** Whether missing cells are filled, so that a value must be imputed. */
  readonly isFilled: boolean;
}

/**
 * Refuses a table that is too wide to survey. A ColumnSurvey takes several hundred bytes, so a million of them would exhaust the heap.
 * @param maxFeatures maximum number of features in a record
 * @throws DataError if there are more than half as many columns
 */
export function checkSurveyWidth(columns: number, file: string, maxFeatures: number): void {
  const limit = Math.floor(maxFeatures / 2);
  if (columns <= limit) return;
  throw new DataError(
    'DataTooLarge',
    `${file} has ${columns} feature columns, but the limit for a table with text, dates or cells to fill is ${limit}. ` +
      'Use fewer columns, or only numbers.',
  );
}

/** Ends a survey before the categories of very many columns fill the memory. @throws DataError if they are more than `limit` */
export function checkCategories(surveys: readonly ColumnSurvey[], file: string, limit: number): void {
  if (surveys.length * MAX_CATEGORIES <= limit) return;
  if (surveys.reduce((sum, { minFeatures }) => sum + minFeatures, 0) <= limit) return;
  throw new DataError(
    'DataTooLarge',
    `The columns of ${file} have more than ${limit} categories in all, the limit. Use fewer columns with text.`,
  );
}

/** Examines the cells of one column. */
export class ColumnSurvey {
  readonly #at: number;
  readonly #name: string | undefined;
  readonly #isCategory: boolean;
  readonly #options: SurveyOptions;
  #filled = 0;
  #numbers = 0;
  #booleans = 0;
  /** Cells that are 0 or 1. */
  #bits = 0;
  /** Numbers with a currency or percent sign. */
  #withUnit = 0;
  #unit: string | undefined;
  /** The first number with another unit. */
  #otherUnit: { readonly cell: string; readonly row: number } | undefined;
  #dates = 0;
  #sum = 0;
  #min = Number.POSITIVE_INFINITY;
  #max = Number.NEGATIVE_INFINITY;
  #order: DateOrder | undefined;
  /** A date in which the month may come first or second. */
  #ambiguousDate: { readonly cell: string; readonly row: number } | undefined;
  /** The first cell that is not a number. */
  #text: { readonly cell: string; readonly row: number } | undefined;
  #texts = new Map<string, number>();

  /**
   * @param at index of the column in the file
   * @param isCategory whether the spec says that it has categories, even if all cells are numbers
   */
  constructor(at: number, name: string | undefined, isCategory: boolean, options: SurveyOptions) {
    this.#at = at;
    this.#name = name;
    this.#isCategory = isCategory;
    this.#options = options;
    this.#order = options.dates;
  }

  add({ cells, row }: TableRecord): void {
    const cell = cells[this.#at] ?? '';
    if (isMissing(cell)) return;
    this.#filled++;
    const value = this.#isCategory ? Number.NaN : numberOf(cell, this.#options.decimal);
    if (!Number.isNaN(value)) {
      this.#numbers++;
      if (cell === '0' || cell === '1') this.#bits++;
      this.#accumulate(value);
      return;
    }
    this.#text ??= { cell: cell.slice(0, 100), row };
    if (!this.#isCategory) this.#classify(cell, row);
    if (this.#texts.size > MAX_CATEGORIES) return;
    const text = plainText(cell);
    const known = this.#texts.get(text);
    // Copied, because a part of a long line would keep the whole line in memory.
    this.#texts.set(known === undefined ? Buffer.from(text).toString() : text, (known ?? 0) + 1);
  }

  /** The kind of the column; undefined if it is empty. @throws DataError if its cells are of different kinds */
  finish(): SourceColumn | undefined {
    const { file, isFilled } = this.#options;
    if (this.#filled === 0) return undefined;
    const named = this.#name === undefined ? {} : { name: this.#name };
    if (this.#text === undefined) return this.#measured({ ...named, kind: 'number' });
    const shown = this.#name || String(this.#at + 1);
    if (this.#numbers > 0 && !this.#isBoolean) {
      throw new DataError(
        'DataMalformed',
        `Row ${this.#text.row} of ${file} has "${escapeInvisible(this.#text.cell.slice(0, 40))}" in column ${this.#at + 1}, which must be a number. ` +
          `Fix or remove the row. If the column has categories, add "${shown}" to data.categories.`,
      );
    }
    if (this.#isBoolean) {
      const fill = this.#sum * 2 >= this.#filled ? 1 : 0;
      return { ...named, kind: 'boolean', ...(isFilled ? { fill } : {}) };
    }
    if (this.#dates === this.#filled) return this.#dated(named, shown);
    if (this.#withUnit === this.#filled && this.#unit !== undefined) return this.#withOneUnit(named, this.#unit);
    if (this.#texts.size > MAX_CATEGORIES) {
      throw new DataError(
        'DataMalformed',
        `Column ${shown} of ${file} has more than ${MAX_CATEGORIES} different texts, such as "${escapeInvisible(this.#text.cell.slice(0, 40))}". ` +
          `These are too many for categories. ${unitOf(this.#text.cell) ? 'If they are numbers, remove the unit from the cells. Otherwise, add' : 'Add'} ` +
          'the column to data.ignore to leave it out.',
      );
    }
    const categories = [...this.#texts.keys()].sort();
    if (categories.some(isGarbled)) {
      throw new DataError(
        'DataMalformed',
        `Column ${shown} of ${file} has text that is not valid UTF-8. Save the file as UTF-8, or set data.dialect.encoding to its ` +
          'encoding, such as windows-1252.',
      );
    }
    const damaged = categories.find(hasControlCharacter);
    if (damaged !== undefined) {
      throw new DataError(
        'DataMalformed',
        `Column ${shown} of ${file} has the text "${escapeInvisible(damaged.slice(0, 40))}" with a control character. Remove this character.`,
      );
    }
    const [fill = ''] = categories.toSorted((a, b) => (this.#texts.get(b) ?? 0) - (this.#texts.get(a) ?? 0));
    return { ...named, kind: 'category', categories, ...(isFilled ? { fill } : {}) };
  }

  /** A lower bound on the number of features of the column. */
  get minFeatures(): number {
    const hasOnlyOthers = this.#numbers + this.#booleans + this.#dates + this.#withUnit === this.#filled;
    return hasOnlyOthers ? 0 : this.#texts.size;
  }

  /** Whether all cells are true or false, which may also be written 1 and 0. */
  get #isBoolean(): boolean {
    return this.#booleans > 0 && this.#booleans + this.#bits === this.#filled;
  }

  #withOneUnit(named: { readonly name?: string }, unit: string): SourceColumn {
    if (this.#otherUnit === undefined) return this.#measured({ ...named, kind: 'number', unit });
    const { cell, row } = this.#otherUnit;
    throw new DataError(
      'DataMalformed',
      `Row ${row} of ${this.#options.file} has ${cell.slice(0, 40)} in column ${this.#at + 1}, but other rows have numbers with ${unit}. ` +
        'Use the same unit in all rows.',
    );
  }

  #classify(cell: string, row: number): void {
    const truth = booleanOf(cell);
    if (!Number.isNaN(truth)) {
      this.#booleans++;
      this.#sum += truth;
      return;
    }
    // If the order is unknown, day first is assumed for now. The column has dates only if all of its cells are dates.
    const order = orderOf(cell);
    const date = dateOf(cell, this.#options.dates ?? order ?? 'dayFirst');
    if (Number.isNaN(date)) {
      this.#parseUnit(cell, row);
      return;
    }
    this.#dates++;
    if (order !== undefined && this.#order === undefined) this.#order = order;
    if (order === undefined && needsOrder(cell)) this.#ambiguousDate ??= { cell, row };
    this.#accumulate(date);
  }

  #parseUnit(cell: string, row: number): void {
    const found = splitUnit(cell);
    const value = found === undefined ? Number.NaN : numberOf(found.number, this.#options.decimal);
    if (Number.isNaN(value)) return;
    this.#withUnit++;
    this.#unit ??= found?.unit;
    if (found?.unit !== this.#unit) this.#otherUnit ??= { cell, row };
    this.#accumulate(value);
  }

  #dated(named: { readonly name?: string }, shown: string): SourceColumn {
    if (this.#ambiguousDate !== undefined && this.#order === undefined) {
      throw new DataError(
        'DataMalformed',
        `Row ${this.#ambiguousDate.row} of ${this.#options.file} has ${this.#ambiguousDate.cell} in column ${shown}, which is ambiguous: the day or the ` +
          'month can come first. Set data.dialect.dates to dayFirst or monthFirst.',
      );
    }
    const dates = this.#order === undefined ? {} : { dates: this.#order };
    return this.#measured({ ...named, kind: 'date', ...dates });
  }

  #measured(column: SourceColumn): SourceColumn {
    const origin = originOf(this.#min, this.#max);
    const isLarge = column.kind === 'date' || needsOrigin(this.#min, this.#max);
    const fill = this.#options.isFilled ? { fill: this.#sum / this.#filled } : {};
    return { ...column, ...fill, ...(isLarge ? { origin } : {}) };
  }

  #accumulate(value: number): void {
    this.#sum += value;
    if (value < this.#min) this.#min = value;
    if (value > this.#max) this.#max = value;
  }
}
