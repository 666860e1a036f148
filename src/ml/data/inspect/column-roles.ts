/** Guesses what the columns of a table are for: label, text, identifier or leak. Pure. */
import { MAX_CODE_LENGTH, MAX_UNIQUE_SHARE } from '../codes/code-survey.ts';
import { DataError } from '../errors.ts';
import { listed } from '../names.ts';
import { looksLikeQuantity, quantityOf } from '../quantities.ts';
import { fromData, type SafeText, safe } from '../safe-text.ts';
import type { CellTable } from '../text/cell-table.ts';
import type { TableRecord } from '../text/cells.ts';
import { determines, ID_NAME, isCorrelated } from '../text/column-notes.ts';
import { LIKELY_NAME } from '../text/label-column.ts';
import type { Layout } from '../text/layout.ts';
import { hasAllColumns } from '../text/row-writer.ts';
import { MAX_CATEGORIES } from '../text/survey.ts';
import { type Decimal, dateOf, isListed, isMissing, isNullWord, kindOf, orderOf } from '../text/values.ts';

/** In fewer rows, a column may be unique or match the label by chance. */
const MIN_ROWS = 20;
/** Names and addresses have fewer words. */
export const SENTENCE_WORDS = 6;
const FEW_CLASSES = 20;
/** Names that features have as often as labels. */
const VAGUE_NAME = /^(class(es)?|category|result|response|y)$/i;

/** A column in a sample of rows. */
export class SampledColumn {
  /** As the spec names it: by its name, or else by its number. */
  readonly name: string;
  /** Empty where they are missing. */
  readonly cells: readonly string[];
  readonly #present: readonly string[];
  readonly #distinct: number;
  readonly #decimal: Decimal;

  constructor(name: string, cells: readonly string[], decimal: Decimal) {
    this.name = name;
    this.cells = cells.map((cell) => (isMissing(cell) ? '' : cell));
    this.#present = this.cells.filter((cell) => cell !== '');
    this.#distinct = new Set(this.#present).size;
    this.#decimal = decimal;
  }

  /** NaN for cells that are no numbers. */
  get numbers(): readonly number[] {
    return this.cells.map((cell) => quantityOf(cell, this.#decimal));
  }

  /** Dates count in seconds. NaN for cells that are neither. */
  get numbersOrDates(): readonly number[] {
    return this.numbers.map((value, row) => {
      const cell = this.cells[row] ?? '';
      return Number.isNaN(value) ? dateOf(cell, orderOf(cell) ?? 'dayFirst') : value;
    });
  }

  /** A few words among the numbers are mistakes, which the reader reports. */
  get isQuantity(): boolean {
    const numbers = this.numbers.filter((value) => !Number.isNaN(value));
    if (numbers.length < 0.9 * this.#present.filter((cell) => !isNullWord(cell)).length) return false;
    const rowsOf = new Map([...Map.groupBy(numbers, (value) => value)].map(([value, { length }]) => [value, length]));
    return !numbers.every(Number.isInteger) || rowsOf.size > 4 * MAX_CATEGORIES || looksLikeQuantity(rowsOf);
  }

  get isEmpty(): boolean {
    return this.#distinct === 0;
  }

  get hasFewClasses(): boolean {
    return this.#distinct <= FEW_CLASSES && !this.isQuantity;
  }

  /** Whether it has words, and too many different ones for categories. */
  get isFreeText(): boolean {
    const isWord = (cell: string): boolean =>
      kindOf(cell, this.#decimal) === 'text' && Number.isNaN(quantityOf(cell, this.#decimal));
    if (this.#distinct <= MAX_CATEGORIES && !this.isUnique(0.5)) return false;
    return new Set(this.#present.filter(isWord)).size >= Math.min(MIN_ROWS, this.#distinct);
  }

  /**
   * Whether it has too many words for categories, but they repeat, as the numbers of products do.
   * @param share of the table's rows that the sample has
   */
  hasCodes(share: number): boolean {
    const isShort = this.#present.every(({ length }) => length <= MAX_CODE_LENGTH);
    // The sample is read as validators read the table, so its own cells must repeat too.
    const isRepeated = 2 * this.valuesInTable(share) < this.#present.length / share && !this.isUnique(MAX_UNIQUE_SHARE);
    return this.isFreeText && isRepeated && isShort && !this.hasWords(SENTENCE_WORDS);
  }

  /**
   * Estimates the number of different values in the whole table from those that the sample has once and twice (Chao and Lin 2012).
   * @param share of the table's rows that the sample has
   */
  valuesInTable(share: number): number {
    const counts = [...Map.groupBy(this.#present, (cell) => cell).values()].map(({ length }) => length);
    const [once = 0, twice = 0] = [1, 2].map((times) => counts.filter((count) => count === times).length);
    if (share === 1 || once === 0) return this.#distinct;
    return this.#distinct + once ** 2 / (2 * twice + (once * share) / (1 - share));
  }

  /** Whether most cells mean nothing to a language model, since each of their parts has a digit: U17, SW1A 1AA. */
  get isOpaque(): boolean {
    const isOpaque = (cell: string): boolean =>
      !/\p{Lo}/u.test(cell) && cell.split(' ').every((part) => /\d/.test(part));
    return 2 * this.#present.filter(isOpaque).length > this.#present.length;
  }

  /** Whether it has few values, of which some are numbers and many are not: 1, 2, 3+. */
  get hasMixedCodes(): boolean {
    const kinds = Map.groupBy(
      this.#present.filter((cell) => !isNullWord(cell)),
      (cell) => kindOf(cell, this.#decimal),
    );
    const words = kinds.get('text')?.filter((cell) => Number.isNaN(quantityOf(cell, this.#decimal))) ?? [];
    return (
      this.#distinct <= 2 * FEW_CLASSES &&
      kinds.has('number') &&
      words.length > Math.max(2, 0.02 * this.#present.length)
    );
  }

  /** Whether it names or counts the rows. */
  get isIdentifier(): boolean {
    if (!this.isUnique(0.9)) return false;
    const [first, ...next] = this.numbers.slice(0, MIN_ROWS);
    return ID_NAME.test(this.name) || ((first === 0 || first === 1) && next.every((n, i) => n === first + i + 1));
  }

  /** Whether most cells have this many words. In scripts without spaces, two characters count as one. */
  hasWords(words: number): boolean {
    const count = (cell: string): number => cell.slice(0, 500).match(/\p{Lo}{2}|\p{L}\S*/gu)?.length ?? 0;
    if (this.#distinct < Math.min(MIN_ROWS, this.#present.length / 2)) return false;
    return 2 * this.#present.filter((cell) => count(cell) >= words).length > this.#present.length;
  }

  /** Whether at least this share of the cells differ. */
  isUnique(share: number): boolean {
    return this.#distinct >= MIN_ROWS && this.#distinct >= share * this.#present.length;
  }
}

/** The columns of these records, by their index. */
export function columnsIn(
  table: CellTable,
  layout: Layout,
  records: readonly TableRecord[],
  missingValues?: readonly string[],
): (at: number) => SampledColumn {
  const whole = records.filter((record) => hasAllColumns(record, layout));
  return (at) => {
    const cells = whole.map(({ cells: { [at]: cell = '' } }) => (isListed(cell, missingValues) ? '' : cell));
    // In a spec, `last` is always a position.
    const name = layout.names?.[at]?.replace(/^last$/, '') || String(at + 1);
    return new SampledColumn(name, cells, table.dialect.decimal);
  };
}

export const namesOf = (columns: readonly SampledColumn[]): readonly string[] => columns.map(({ name }) => name);

/** The only column that is named like a label, or else the last one if it has classes. @throws DataError if that is in doubt */
export function guessLabel(file: SafeText, columns: readonly SampledColumn[]): SampledColumn {
  const possible = columns.filter((column) => !column.isFreeText && !column.isIdentifier && !column.hasWords(6));
  const hasX = columns.some(({ name }) => /^x$/i.test(name));
  const named = possible.filter(({ name }) => LIKELY_NAME.test(name) || (!hasX && /^y$/i.test(name)));
  const clear = named.filter(({ name }) => !VAGUE_NAME.test(name));
  const last = possible.slice(-1).filter(({ hasFewClasses }) => hasFewClasses || possible.length === 1);
  const likely =
    clear.length > 0
      ? named.filter((one) => clear.includes(one) || last.includes(one))
      : [...new Set([...named, ...last])];
  const [only] = likely;
  if (only !== undefined && likely.length === 1 && (only.hasFewClasses || clear.length > 0 || only === possible.at(-1)))
    return only;
  const names = (likely.length > 1 ? likely : columns).map(({ name }) => name);
  throw new DataError(
    'DataMalformed',
    safe`It is not clear which column of ${file} is to be predicted. Set data.label to one of: ${fromData(names.length > 40 ? listed(names) : names.join(', '))}.`,
  );
}

/** By Spearman's correlation, which also finds a logarithm of the labels, and which one outlier cannot raise. */
function isMonotonic(values: readonly number[], labels: readonly number[]): boolean {
  const pairs = values.map((x, row) => ({ x, y: labels[row] ?? 0 })).filter(({ x, y }) => !Number.isNaN(x + y));
  if (pairs.length < MIN_ROWS) return false;
  const [x, y] = [ranksOf(pairs.map((pair) => pair.x)), ranksOf(pairs.map((pair) => pair.y))];
  return isCorrelated((row) => x[row] ?? 0, y);
}

/** Equal numbers have the mean of their ranks. */
export function ranksOf(numbers: readonly number[]): readonly number[] {
  const sorted = numbers.toSorted((a, b) => a - b);
  const places = Map.groupBy(sorted.keys(), (at) => sorted[at]);
  return numbers.map((value) => places.get(value) ?? []).map(({ 0: first = 0, length }) => first + length / 2);
}

/** Whether a text is there for one class and missing for the other, as a reason for cancelling is. */
export function leaksByGaps({ name, cells }: SampledColumn, label: SampledColumn): boolean {
  const isFilled = cells.map((cell) => (cell === '' ? '' : '1'));
  return leaks(new SampledColumn(name, isFilled, 'point'), label, false);
}

/** Whether a column restates the label, by its values or by where it has none. */
export function leaks(column: SampledColumn, label: SampledColumn, isRegression: boolean): boolean {
  if (isRegression) return isMonotonic(column.numbers, label.numbers);
  const rows = [...label.cells.keys()].filter((row) => label.cells[row] !== '');
  const labels = rows.map((row) => label.cells[row]);
  const cellAt = (i: number): string => column.cells[rows[i] ?? 0] ?? '';
  if (!determines(cellAt, labels) && !determines((i) => Number(cellAt(i)) === 0, labels)) return false;
  return [...Map.groupBy(labels, (one) => one).values()].every(({ length }) => labels.length - length >= MIN_ROWS / 2);
}
