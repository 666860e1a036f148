/** Detects the separator and the decimal mark of a table from its first lines. Pure. */
import { DataError } from '../errors.ts';
import { concat, fromData, type SafeText, safe } from '../safe-text.ts';
import { RecordReader, type Separator, type TableRecord } from './cells.ts';
import { splitUnit } from './units.ts';
import { type DateOrder, type Decimal, isMissing, numberOf, plainNumber } from './values.ts';

/** What is known about the format of a table. The rest is detected. */
export interface DialectHints {
  readonly separator?: Separator | undefined;
  readonly decimal?: Decimal | undefined;
}

export interface Dialect {
  readonly separator: Separator;
  readonly decimal: Decimal;
  /** Another separator that fits too, if blanks were detected. */
  readonly rival?: Separator;
  /** Whether all numbers with a mark are like 1.234, so that it could separate thousands too. */
  readonly isDecimalGuessed?: true;
}

/** The format of a table, as far as the spec sets it. */
export interface DialectSpec {
  readonly separator?: 'comma' | 'semicolon' | 'tab' | 'pipe' | 'blanks' | undefined;
  readonly decimal?: Decimal | undefined;
  readonly header?: 'present' | 'absent' | undefined;
  readonly dates?: DateOrder | undefined;
  readonly encoding?: string | undefined;
}

/** The first lines of a table, with their numbers in the file. */
export type Lines = readonly { readonly text: string; readonly row: number }[];

/** If two separators fit equally well, the first one in this list is used. */
export const SEPARATORS: readonly Separator[] = ['\t', ';', ',', '|', 'blanks'];
const SEPARATOR_LINE = /^\uFEFF?"?sep=(.)"?$/i;
/** Blanks must fit better than other separators by this much, since they also occur between words. */
const BLANKS_PENALTY = 0.2;
/** Maximum number of lines that are sniffed. */
const MAX_SNIFFED_LINES = 200;

/** A comment as MATLAB, R or NumPy write it. %5 is a number in Turkish. */
const COMMENT = /^(%(?!\d)|#([ #\r]|$))/;

/**
 * The lines or records that show the format of a table: not its comments, which may outnumber its rows. The last comment above the table
 * stays, because it can be the header.
 */
export function withoutComments<T>(lines: readonly T[], textOf: (line: T) => string): readonly T[] {
  const isComment = (line: T): boolean => COMMENT.test(textOf(line));
  const start = lines.findIndex((line) => !isComment(line));
  return start < 0 ? lines : lines.filter((line, i) => i === start - 1 || !isComment(line));
}

/** The records in some lines. A last record that is incomplete is left out. */
export function recordsIn(lines: Lines, separator: Separator): readonly TableRecord[] {
  const reader = new RecordReader(separator);
  return lines.flatMap(({ text, row }) => reader.add(text, row) ?? []);
}

/** The separator that a first line such as `sep=;` sets, which Excel writes and reads. */
export function declaredSeparator(line: string | undefined): Separator | undefined {
  const named = SEPARATOR_LINE.exec(line?.trim() ?? '')?.[1];
  return SEPARATORS.find((separator) => separator === named);
}

/**
 * Separator and decimal mark of the table that starts with these lines.
 * @throws DataError if numbers such as 1,234 are ambiguous
 */
export function dialectOf(lines: Lines, file: SafeText, hints: DialectHints = {}): Dialect {
  const separator =
    hints.separator ??
    declaredSeparator(lines[0]?.text) ??
    separatorOf(withoutComments(lines, ({ text }) => text).slice(0, MAX_SNIFFED_LINES));
  if (hints.decimal !== undefined) return { separator, decimal: hints.decimal };
  return { separator, ...decimalOf(recordsIn(lines, separator), separator, file) };
}

function separatorOf(lines: Lines): Separator {
  if (isPlain(recordsIn(lines, ','))) return ',';
  let best: Separator = ',';
  let most = 0;
  for (const separator of SEPARATORS) {
    if (separator === 'blanks' && hasCommaHeader(lines)) continue;
    // Blanks also occur between words.
    const fit = scoreOf(recordsIn(lines, separator)) - (separator === 'blanks' ? BLANKS_PENALTY : 0);
    if (fit > most) [best, most] = [separator, fit];
  }
  return best;
}

/**
 * Whether the first line names the cells between commas, and not those between blanks, as `sku,label` does above `P1,class 1`. Without
 * such a header, these rows cannot be told from `Smith,John 34`.
 */
function hasCommaHeader(lines: Lines): boolean {
  const text = lines.find((line) => line.text.trim() !== '')?.text ?? '';
  // A title or a comment can have commas too.
  if (COMMENT.test(text) || /,\s/.test(text.trim())) return false;
  const [header, ...rows] = recordsIn(lines, ',');
  const [words, ...below] = recordsIn(lines, 'blanks');
  if (header === undefined || words === undefined || header.cells.length !== usualWidth(rows)) return false;
  // R writes no name above the names of the rows.
  const unnamed = usualWidth(below) - words.cells.length;
  if (words.cells.length > 1 && (unnamed === 0 || unnamed === 1)) return false;
  return header.cells.length > 1 && 2 * below.filter(({ cells }) => cells.some(hasOtherComma)).length > below.length;
}

/** Whether a cell has a comma that is no decimal mark. */
export const hasOtherComma = (cell: string): boolean =>
  cell.includes(',') && Number.isNaN(numberOf(splitUnit(cell)?.number ?? cell, 'comma'));

/** Whether the table is plain numbers separated by commas, with or without a header. Then nothing else is tried. */
function isPlain(records: readonly TableRecord[]): boolean {
  const [first, ...below] = records;
  const width = first?.cells.length ?? 0;
  return (
    width > 1 &&
    below.length > 0 &&
    below.every(({ cells }) => cells.length === width && cells.every((cell) => !Number.isNaN(plainNumber(cell))))
  );
}

/**
 * Scores how much records look like a table: most have the same number of cells, and many cells are numbers. 0 if they have one cell
 * each.
 */
function scoreOf(records: readonly TableRecord[]): number {
  const width = usualWidth(records);
  if (width < 2) return 0;
  const whole = records.filter(({ cells }) => cells.length === width);
  // To save time, cells are counted in the first rows and columns only.
  let [numbers, cells] = [0, 0];
  for (const record of whole.slice(0, 50)) {
    for (const cell of record.cells.slice(0, 1000)) {
      cells++;
      // Cells rarely contain characters that are common separators.
      if (/[\t;|]/.test(cell)) numbers--;
      else if (isMissing(cell) || !Number.isNaN(plainNumber(cell)) || !Number.isNaN(numberOf(cell, 'comma'))) numbers++;
    }
  }
  return (2 * whole.length) / records.length + numbers / cells;
}

/** The most frequent number of cells in a record. */
export function usualWidth(records: readonly TableRecord[]): number {
  const counts = new Map<number, number>();
  for (const { cells } of records) counts.set(cells.length, (counts.get(cells.length) ?? 0) + 1);
  let [width, most] = [0, 0];
  for (const [length, count] of counts) if (count > most) [width, most] = [length, count];
  return width;
}

/** Numbers that can only have a decimal comma: 3,5 or 0,125 or 1234,567 or 1.234,5. */
const COMMA =
  /^[+-]?(\d*,(\d{1,2}|\d{4,})|0?,\d{3}|\d{4,},\d{3}|\d{1,3}(\.\d{3})+,\d+|\d{1,3}(\.\d{3}){2,})(e[+-]?\d+)?$/i;
const POINT =
  /^[+-]?(\d*\.(\d{1,2}|\d{4,})|0?\.\d{3}|\d{4,}\.\d{3}|\d{1,3}(,\d{3})+\.\d+|\d{1,3}(,\d{3}){2,})(e[+-]?\d+)?$/i;
/** Ambiguous numbers such as 1,234 or 1.234, which may have a thousands separator or a decimal mark. */
const EITHER = /^[+-]?[1-9]\d{0,2}([.,])\d{3}$/;
/** Blanks and apostrophes between digits, which cannot be decimal marks. */
const THOUSANDS = /(?<=\d)[\s'’](?=\d{3}(?!\d))/g;
const WHOLE = /^[+-]?\d{1,3}$/;

type Mark = Pick<Dialect, 'decimal' | 'isDecimalGuessed'>;

function decimalOf(records: readonly TableRecord[], separator: Separator, file: SafeText): Mark {
  // Between commas, a decimal comma is possible in quoted cells only.
  const mayBeComma = separator !== ',' || records.some(({ cells }) => cells.some((cell) => cell.includes(',')));
  const shown = mayBeComma ? decimalShownBy(records) : undefined;
  return shown === undefined && separator !== ',' ? undecided(records, file) : { decimal: shown ?? 'point' };
}

/** The decimal mark of most numbers that can have only one. */
export function decimalShownBy(records: readonly TableRecord[]): Decimal | undefined {
  const found = { ',': 0, '.': 0 };
  for (const { cells } of records) {
    for (const cell of cells) {
      const number = (splitUnit(cell)?.number ?? cell).replace(THOUSANDS, '');
      if (COMMA.test(number)) found[',']++;
      else if (POINT.test(number)) found['.']++;
    }
  }
  // If there are a few of the other kind, these are errors in single rows, and are reported later with the row.
  if (found[','] === found['.']) return undefined;
  return found[','] > found['.'] ? 'comma' : 'point';
}

/**
 * For tables in which all marked numbers are ambiguous. If all numbers of a column have a mark, it is taken for a decimal mark. If some
 * have none, it could also be a thousands separator.
 */
function undecided(records: readonly TableRecord[], file: SafeText): Mark {
  let decimal: Decimal | undefined;
  const width = usualWidth(records);
  for (let column = 0; column < width; column++) {
    const cells = records.map(({ cells: { [column]: cell = '' } }) => splitUnit(cell)?.number ?? cell);
    const marked = cells.findIndex((cell) => EITHER.test(cell));
    if (marked < 0) continue;
    if (cells.some((cell) => WHOLE.test(cell))) {
      throw new DataError(
        'DataMalformed',
        concat(
          safe`Row ${records[marked]?.row} of ${file} has ${fromData(cells[marked])} in column ${column + 1}, which is ambiguous: the mark can separate `,
          'thousands or decimals. Set data.dialect.decimal to point or comma.',
        ),
      );
    }
    decimal = cells[marked]?.includes(',') === true ? 'comma' : (decimal ?? 'point');
  }
  return decimal === undefined ? { decimal: 'point' } : { decimal, isDecimalGuessed: true };
}
