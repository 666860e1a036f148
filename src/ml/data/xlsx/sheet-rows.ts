/** Reads the rows of a sheet in an Excel workbook. */
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import type { ByteSource } from '../files/byte-source.ts';
import { concat, type SafeText, safe } from '../safe-text.ts';
import { isMissing } from '../text/values.ts';
import type { Value } from '../typed/typed-table.ts';
import type { Sheet, Workbook } from './workbook.ts';
import { type Attribute, RichText, type XmlListener, xmlParts } from './xml.ts';

/** The cells of a row that have a value, by the index of their column. */
export interface SparseRow {
  readonly row: number;
  readonly cells: ReadonlyMap<number, Value>;
}

/** The limit of Excel. */
const MAX_COLUMNS = 16_384;
/** The same limit as for a line of CSV. */
const MAX_ROW_CHARACTERS = 32 * 1024 * 1024;
const DAY_MS = 86_400_000;
/** The numbers of 1 January 1970 in the two date systems. */
const EPOCH = { 1900: 25_569, 1904: 24_107 } as const;
/** Excel counts 29 February 1900, which did not exist. */
const FALSE_LEAP_DAY = 60;
/** 1 January 10000. */
const END_OF_DATES = 2_958_466;

/** The rows that have values, in groups. Formulas have the value that was saved with them. @throws DataError */
export async function* sheetRows(
  source: ByteSource,
  workbook: Workbook,
  sheet: Sheet,
  context: ReadContext,
): AsyncGenerator<readonly SparseRow[]> {
  const reader = new SheetReader(workbook, source.name);
  for await (const _ of xmlParts(source, sheet.path, reader, context)) yield reader.rows.splice(0);
}

class SheetReader implements XmlListener {
  readonly rows: SparseRow[] = [];
  readonly #workbook: Workbook;
  readonly #file: SafeText;
  readonly #text = new RichText();
  /** Characters in `rows` and in the current row. */
  #characters = 0;
  #cells = new Map<number, Value>();
  #row = 0;
  #column = -1;
  #type = 'n';
  #style = 0;
  #hasFormula = false;

  constructor(workbook: Workbook, file: SafeText) {
    this.#workbook = workbook;
    this.#file = file;
  }

  open(name: string, attribute: Attribute): void {
    if (name === 'c') {
      this.#column = columnOf(attribute('r')) ?? this.#column + 1;
      if (this.#column >= MAX_COLUMNS) throw new Error('a row has too many cells');
      this.#type = attribute('t') ?? 'n';
      this.#style = Number(attribute('s') ?? 0);
      this.#hasFormula = false;
      this.#text.take();
    } else if (name === 'row') {
      const row = Number(attribute('r') ?? this.#row + 1);
      if (!Number.isSafeInteger(row) || row <= this.#row) throw new Error('its rows are not in order');
      [this.#row, this.#column] = [row, -1];
      if (this.rows.length === 0) this.#characters = 0;
    } else if (name === 'f') this.#hasFormula = true;
    else this.#text.mark(name, true);
  }

  text(text: string): void {
    this.#text.add(text);
  }

  close(name: string): void {
    if (name === 'c') {
      const value = this.#valueOf(this.#text.take());
      if (value !== '') this.#cells.set(this.#column, value);
      if (typeof value === 'string') this.#characters += value.length;
      if (this.#characters > MAX_ROW_CHARACTERS) throw new Error('a row has too much text');
    } else if (name === 'row' && this.#cells.size > 0) {
      this.rows.push({ row: this.#row, cells: this.#cells });
      this.#cells = new Map();
    } else this.#text.mark(name, false);
  }

  #valueOf(text: string): Value {
    if (text === '') {
      if (!this.#hasFormula || this.#type === 'str') return '';
      throw new DataError(
        'DataMalformed',
        concat(
          safe`Row ${this.#row} of ${this.#file} has a formula in column ${this.#column + 1} that was never calculated. `,
          'Open the file in Excel or LibreOffice, and save it again.',
        ),
      );
    }
    if (this.#type === 'b') return text === '1' || text === 'true';
    // All errors are missing values, also the newer ones such as #SPILL!.
    if (this.#type === 'e') return isMissing(text) ? text : null;
    if (this.#type === 's') {
      const shared = this.#workbook.text(Number(text));
      if (shared === undefined) throw new Error('a text is missing');
      return shared;
    }
    const value = Number(text);
    return this.#type !== 'n' || Number.isNaN(value) ? text : this.#formatted(value);
  }

  #formatted(value: number): Value {
    const { formats, is1904 } = this.#workbook;
    const format = formats[this.#style] ?? 'number';
    if (format === 'number' || value < 0 || value >= END_OF_DATES) return value;
    const days = is1904 ? value - EPOCH[1904] : value - EPOCH[1900] + (value < FALSE_LEAP_DAY ? 1 : 0);
    const [date = '', time = ''] = new Date(Math.round(days * DAY_MS)).toISOString().split(/T|(?:\.000)?Z/);
    if (format === 'time' && value < 1) return time;
    return time === '00:00:00' ? date : `${date} ${time}`;
  }
}

/** The index of the column in a reference such as AB12. */
function columnOf(reference: string | undefined): number | undefined {
  let column = 0;
  for (const letter of /^[A-Z]{1,4}/.exec(reference ?? '')?.[0] ?? '') column = column * 26 + letter.charCodeAt(0) - 64;
  return column === 0 ? undefined : column - 1;
}
