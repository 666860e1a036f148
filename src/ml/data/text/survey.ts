/** Infers the types of a table's columns from all of its rows. */
import { DataError } from '../errors.ts';
import { plainText } from '../names.ts';
import type { Problem } from '../problems.ts';
import { concat, fromData, joined, notData, type SafeText, safe } from '../safe-text.ts';
import type { SourceColumn } from '../schema.ts';
import type { TableRecord } from './cells.ts';
import { type Header, nameOfColumn } from './column-names.ts';
import { categoryNotes, freeTextAdvice, looksLikeDate } from './column-notes.ts';
import { hasControlCharacter, isGarbled, quotedCell } from './control-characters.ts';
import { needsOrigin, originOf } from './origin.ts';
import { isSign } from './signs.ts';
import { splitUnit, unitOf } from './units.ts';
import {
  booleanOf,
  type DateOrder,
  type Decimal,
  dateOf,
  isListed,
  isMissing,
  isNullWord,
  needsOrder,
  numberOf,
  orderOf,
} from './values.ts';

/** Maximum number of categories in a column. */
export const MAX_CATEGORIES = 256;
/** A column with fewer different texts has categories, even if most of them are dates or amounts: 5%, 10%, none. */
const MIN_MEASURED_TEXTS = 8;
/** With this share of dates or amounts in a column, its other cells are mistakes. */
const MOSTLY = 0.8;
/** More different words than this among numbers are not mistakes. */
const MAX_WORDS = 20;

export interface SurveyOptions {
  readonly file: SafeText;
  readonly decimal: Decimal;
  readonly dates?: DateOrder | undefined;
  /** Whether missing cells are filled, so that a value must be imputed. */
  readonly isFilled: boolean;
  /** Whether `data.columnEncoding` is `extended`. */
  readonly isExtended?: boolean;
  /** See `CellTable.isValidText`. */
  readonly isValidText?: (() => boolean) | undefined;
  /** Whether `-` is a category. */
  readonly hasSigns?: boolean;
  readonly missingValues?: readonly string[] | undefined;
}

/**
 * Refuses a table that is too wide to survey. A ColumnSurvey takes several hundred bytes, so a million of them would exhaust the heap.
 * @param maxFeatures maximum number of features in a record
 * @throws DataError if there are more than half as many columns
 */
export function checkSurveyWidth(columns: number, file: SafeText, maxFeatures: number): void {
  const limit = Math.floor(maxFeatures / 2);
  if (columns <= limit) return;
  throw new DataError(
    'DataTooLarge',
    concat(
      safe`${file} has ${columns} feature columns, but the limit for a table with text, dates or cells to fill is ${limit}. `,
      'Use fewer columns, or only numbers.',
    ),
  );
}

/** Ends a survey before the categories of very many columns fill the memory. @throws DataError if they are more than `limit` */
export function checkCategories(surveys: readonly ColumnSurvey[], file: SafeText, limit: number): void {
  if (surveys.length * MAX_CATEGORIES <= limit) return;
  if (surveys.reduce((sum, { minFeatures }) => sum + minFeatures, 0) <= limit) return;
  throw new DataError(
    'DataTooLarge',
    safe`The columns of ${file} have more than ${limit} categories in all, the limit. Use fewer columns with text.`,
  );
}

type Named = Pick<SourceColumn, 'name' | 'missingValues'>;

/** Examines the cells of one column. */
export class ColumnSurvey {
  readonly #at: number;
  readonly #name: string | undefined;
  /** How messages call the column. */
  readonly #shown: SafeText;
  readonly #isCategory: boolean;
  readonly #options: SurveyOptions;
  #cells = 0;
  #filled = 0;
  /** Cells such as NA that `data.missingValues` does not list. They are missing unless the column has categories. */
  #markers = 0;
  /** Cells such as None. */
  #nulls = 0;
  #hasListed = false;
  #numbers = 0;
  /** Number of different numbers in `#texts`, which has those that follow a word. */
  #distinctNumbers = 0;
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
  /** The first cell that is neither a number nor missing. */
  #text: string | undefined;
  #texts = new Map<string, number>();

  /**
   * @param at index of the column in the file
   * @param isCategory whether the spec says that it has categories, even if all cells are numbers
   */
  constructor(at: number, header: Header, isCategory: boolean, options: SurveyOptions) {
    this.#at = at;
    this.#name = header.names?.[at] || undefined;
    this.#shown = nameOfColumn(header, at);
    this.#isCategory = isCategory;
    this.#options = options;
    this.#order = options.dates;
  }

  add({ cells, row }: TableRecord): void {
    const cell = cells[this.#at] ?? '';
    const { missingValues, decimal } = this.#options;
    this.#cells++;
    const isMarker = isMissing(cell) && !(this.#options.hasSigns === true && isSign(cell));
    if (missingValues === undefined ? isMarker : cell === '') return;
    if (isListed(cell, missingValues)) {
      this.#hasListed = true;
      return;
    }
    this.#filled++;
    const value = this.#isCategory ? Number.NaN : numberOf(cell, decimal);
    if (!Number.isNaN(value)) {
      this.#numbers++;
      if (cell === '0' || cell === '1') this.#bits++;
      this.#accumulate(value);
      if (this.#text !== undefined && this.#count(cell)) this.#distinctNumbers++;
      return;
    }
    if (isMarker) this.#markers++;
    else if (isNullWord(cell)) this.#nulls++;
    else {
      this.#text ??= cell.slice(0, 100);
      if (!this.#isCategory) this.#classify(cell, row);
    }
    this.#count(cell);
  }

  /**
   * The kind of the column, or why it cannot be used; undefined if it is empty. Single cells that are not of this kind are found when
   * the rows are read.
   */
  finish(): SourceColumn | Problem | undefined {
    if (this.#filled === 0) return undefined;
    const named = this.#named;
    const present = this.#filled - this.#markers;
    // Yes, no and none are three categories.
    if (this.#booleans > 0 && this.#booleans + this.#bits + (this.#bits > 0 ? this.#nulls : 0) === present) {
      const values = this.#booleans + this.#bits;
      const fill = this.#sum * 2 >= values ? 1 : 0;
      return { ...named, kind: 'boolean', ...this.#forMissing(values, fill, this.#sum / values) };
    }
    if (this.#isMostly(this.#dates)) return this.#dated(named);
    if (this.hasTooManyTexts) return this.#tooMany();
    if (this.#numbers > 0) return this.#measured({ ...named, kind: 'number' });
    if (this.#isMostly(this.#withUnit)) return this.#withOneUnit(named, this.#unit ?? '');
    return this.#categorical(named);
  }

  /** Whether the column has neither numbers nor dates, and more texts than a column of categories may have. */
  get hasTooManyTexts(): boolean {
    const words = this.#texts.size - this.#distinctNumbers;
    const isMeasured = this.#isMostly(this.#dates) || this.#isMostly(this.#withUnit);
    return this.#texts.size > MAX_CATEGORIES && words > MAX_WORDS && !isMeasured;
  }

  /** In place of `finish`, for a column that has too many texts. */
  withCodes(codes: readonly string[]): SourceColumn {
    return { ...this.#named, kind: 'category', codes, ...this.#forMissing(this.#filled, '') };
  }

  /** Warnings for the column that `finish` returned. */
  notes({ codes, categories = codes }: SourceColumn): readonly SafeText[] {
    return categories === undefined || this.#isCategory ? [] : categoryNotes(this.#shown, categories, this.#filled);
  }

  /** A lower bound on the number of features of the column. */
  get minFeatures(): number {
    const others = this.#numbers + this.#booleans + this.#dates + this.#withUnit + this.#markers + this.#nulls;
    return others === this.#filled ? 0 : this.#texts.size;
  }

  get #named(): Named {
    const { missingValues = [] } = this.#options;
    return { ...(this.#name === undefined ? {} : { name: this.#name }), ...(this.#hasListed ? { missingValues } : {}) };
  }

  /**
   * The fields that say what a missing cell becomes.
   * @param values number of cells that are not missing
   * @param fill for the basic encoding
   */
  #forMissing(values: number, fill: number | string, mean?: number): Pick<SourceColumn, 'fill' | 'empty' | 'mean'> {
    const { isFilled, isExtended } = this.#options;
    if (isExtended !== true) return isFilled ? { fill } : {};
    if (!isFilled) return { fill: null };
    return { fill: null, empty: values < this.#cells ? 'feature' : 'neutral', ...(mean === undefined ? {} : { mean }) };
  }

  /** Counts a text. @returns whether it is new */
  #count(cell: string): boolean {
    if (this.#texts.size > MAX_CATEGORIES) return false;
    const text = plainText(cell);
    const known = this.#texts.get(text);
    // Copied, because a part of a long line would keep the whole line in memory.
    this.#texts.set(known === undefined ? Buffer.from(text).toString() : text, (known ?? 0) + 1);
    return known === undefined;
  }

  /** Whether a column with this many dates, or this many amounts, has no categories. */
  #isMostly(count: number): boolean {
    const present = this.#filled - this.#markers;
    if (count === 0 || count === present) return count > 0;
    return this.#texts.size >= MIN_MEASURED_TEXTS && count >= MOSTLY * (present - this.#nulls);
  }

  #tooMany(): Problem {
    const text = this.#text ?? '';
    const advice = joined([safe``, ...freeTextAdvice(this.#shown, [...this.#texts.keys()])], ' ');
    const number = unitOf(text) ? 'If they are numbers, remove the unit from the cells. Otherwise, add' : 'Add';
    const fix = looksLikeDate(text) ? 'If they are dates, write them like 2024-01-31. Otherwise, add' : number;
    return {
      message: concat(
        safe`Column ${this.#shown} of ${this.#options.file} has more than ${MAX_CATEGORIES} different texts, such as ${quotedCell(text)}: `,
        safe`too many for categories. ${fix} it to data.ignore.${advice}`,
      ),
      ignore: this.#shown,
    };
  }

  #categorical(named: Named): SourceColumn | Problem {
    const { file } = this.#options;
    const categories = [...this.#texts.keys()].sort();
    if (categories.some((text) => isGarbled(text, this.#options.isValidText?.()))) {
      return {
        message: concat(
          safe`Column ${this.#shown} of ${file} has text that is not valid UTF-8. Save the file as UTF-8, or set data.dialect.encoding to its `,
          'encoding, such as windows-1252.',
        ),
      };
    }
    const damaged = categories.find(hasControlCharacter);
    if (damaged !== undefined) {
      return {
        message: safe`Column ${this.#shown} of ${file} has the text ${quotedCell(damaged)} with a control character. Remove this character.`,
      };
    }
    const [fill = ''] = categories.toSorted((a, b) => (this.#texts.get(b) ?? 0) - (this.#texts.get(a) ?? 0));
    return { ...named, kind: 'category', categories, ...this.#forMissing(this.#filled, fill) };
  }

  #withOneUnit(named: Named, unit: string): SourceColumn | Problem {
    if (this.#otherUnit === undefined) return this.#measured({ ...named, kind: 'number', unit });
    const { cell, row } = this.#otherUnit;
    return {
      message: concat(
        safe`Row ${row} of ${this.#options.file} has ${fromData(cell.slice(0, 40))} in column ${this.#at + 1}, but other rows have numbers with ${notData(unit)}. `,
        'Use the same unit in all rows.',
      ),
    };
  }

  #classify(cell: string, row: number): void {
    const truth = booleanOf(cell);
    if (!Number.isNaN(truth)) {
      this.#booleans++;
      this.#sum += truth;
      return;
    }
    // If the order is unknown, day first is assumed for now.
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

  #dated(named: Named): SourceColumn | Problem {
    if (this.#ambiguousDate !== undefined && this.#order === undefined) {
      return {
        message: concat(
          safe`Row ${this.#ambiguousDate.row} of ${this.#options.file} has ${fromData(this.#ambiguousDate.cell.slice(0, 40))} in column ${this.#shown}, which is ambiguous: the day or the `,
          'month can come first. Set data.dialect.dates to dayFirst or monthFirst.',
        ),
      };
    }
    const dates = this.#order === undefined ? {} : { dates: this.#order };
    return this.#measured({ ...named, kind: 'date', ...dates });
  }

  #measured(column: SourceColumn): SourceColumn {
    const origin = originOf(this.#min, this.#max);
    const isLarge = column.kind === 'date' || needsOrigin(this.#min, this.#max);
    const values = this.#filled - this.#markers - this.#nulls;
    const mean = this.#sum / values;
    return { ...column, ...this.#forMissing(values, mean, mean), ...(isLarge ? { origin } : {}) };
  }

  #accumulate(value: number): void {
    this.#sum += value;
    if (value < this.#min) this.#min = value;
    if (value > this.#max) this.#max = value;
  }
}
