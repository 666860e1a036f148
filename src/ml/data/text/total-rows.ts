/** Finds the totals that spreadsheets and reports have among their records. Their labels would be outliers. Pure. */
import { listed } from '../names.ts';
import { quantityOf } from '../quantities.ts';
import { notData, type SafeText, safe } from '../safe-text.ts';
import type { TableRecord } from './cells.ts';
import { quotedCell } from './control-characters.ts';
import type { Decimal } from './values.ts';

/** Words that categories do not have. */
const CLEAR_WORDS = [
  'grand[ -]?totals?|sub[ -]?tota(?:ls?|le)|sous-total|total g[ée]n[ée]ral|totale complessivo|(?:eind|sub)totaal',
  'gesamt(?:summe|ergebnis)|(?:zwischen|end)summe|小[计計]|소계',
].join('|');
const WORDS = [
  CLEAR_WORDS,
  'totals?|sum|average|mean|summe|gesamt|insgesamt|mittelwert|durchschnitt|totaux|somme|moyenne|total(?:es?|t)|totaal',
  'suma|soma|somma|summa|promedio|razem|ogółem|celkem|összesen|yhteensä|i alt|toplam|jumlah|σύνολο',
  'итого?|всего|разом|всього|合[计計]|[总總総][计計]|平均|합계|총계|المجموع|الإجمالي|कुल',
].join('|');
const CLEAR = new RegExp(`^(?:${CLEAR_WORDS})`, 'iu');
/** Total, **Total**, "Total: 60" or "Total (60 rows)". */
const TOTAL = new RegExp(String.raw`^\**(${WORDS})\**(?: ?[:：](?: ?\d.*)?| \(.*\))?$`, 'iu');
/** "North Total" or "Total 2024", but also "total loss". */
const WITH_TOTAL = new RegExp(`^(?:${WORDS}) | (?:${WORDS}):?$`, 'iu');
/** No quantity begins like this, and trying to parse one is slow. */
const LETTER_FIRST = /^[A-Za-z]/;
const MAX_WORD_LENGTH = 60;
/** Totals are computed from numbers that are not yet rounded. */
const TOLERANCE = 0.001;
/** Fewer numbers can add up to the next one by chance. */
const MIN_TERMS = 5;
/** One more than `listed` shows. */
const KEPT_ROWS = 9;
/** A column with more different words has names or identifiers, which rarely come again. */
const MAX_KNOWN_WORDS = 1000;

/** The word of a cell that names a total, in lower case. */
export const totalWordIn = (cell: string): string | undefined =>
  cell.length > MAX_WORD_LENGTH ? undefined : TOTAL.exec(cell)?.[1]?.toLowerCase();

/** Whether a word names a total, only has such a word among others, or neither. */
type WordKind = 'total' | 'withTotal' | 'other';

function kindOfWord(word: string): WordKind {
  if (word.length > MAX_WORD_LENGTH) return 'other';
  if (TOTAL.test(word)) return 'total';
  return WITH_TOTAL.test(word) ? 'withTotal' : 'other';
}

/** The sum of a column over some rows. */
class Sum {
  #value = 0;
  #terms = 0;
  #largest = 0;

  add(value: number): void {
    this.#value += value;
    this.#terms++;
    this.#largest = Math.max(this.#largest, Math.abs(value));
  }

  /** @param isNamed whether a word says that the row is a total, so that less evidence is needed */
  equals(value: number, isNamed: boolean): boolean {
    if (Math.abs(value - this.#value) > TOLERANCE * Math.abs(value)) return false;
    return isNamed ? this.#terms > 1 : this.#terms >= MIN_TERMS && Math.abs(value) >= 2 * this.#largest;
  }
}

/** The rows that have the same word for a total, or none. */
interface Candidates {
  /** The word as the first row spells it. */
  readonly cell: string | undefined;
  /** Whether that row has no other word before it. */
  readonly isLeading: boolean;
  readonly rows: number[];
  count: number;
  /** How many have sums of the rows above. */
  sums: number;
}

/** Sees the records of a table in their order. Memory does not depend on their number. */
export class TotalRows {
  readonly #decimal: Decimal;
  readonly #candidates = new Map<string, Candidates>();
  /** For each column, over all records. */
  readonly #all: Sum[] = [];
  /** For each column, since the last total. */
  #section: Sum[] = [];
  /** For each column, its words so far. Categories need not be examined again in each row. */
  readonly #known: Map<string, WordKind>[] = [];

  constructor(decimal: Decimal) {
    this.#decimal = decimal;
  }

  add({ row, cells }: TableRecord): void {
    const values: number[] = [];
    let firstWord: string | undefined;
    let named: string | undefined;
    let withTotal: string | undefined;
    for (const text of cells) {
      const at = values.length;
      const words = this.#known[at];
      const known = words !== undefined && words.size < MAX_KNOWN_WORDS ? words.get(text) : undefined;
      const value = known !== undefined || LETTER_FIRST.test(text) ? Number.NaN : quantityOf(text, this.#decimal);
      values.push(value);
      if (text === '' || !Number.isNaN(value)) continue;
      firstWord ??= text;
      const kind = known ?? this.#examine(text, at);
      if (kind === 'total') named ??= text;
      if (kind === 'withTotal') withTotal ??= text;
    }
    const cell = named ?? withTotal;
    const hasSums = this.#hasSums(values, cell !== undefined);
    if (named === undefined && !hasSums) {
      this.#addUp(values);
      return;
    }
    this.#section = [];
    const key = totalWordIn(named ?? '') ?? '';
    const found = this.#candidates.get(key) ?? { cell, isLeading: cell === firstWord, rows: [], count: 0, sums: 0 };
    this.#candidates.set(key, found);
    if (found.count++ < KEPT_ROWS) found.rows.push(row);
    if (hasSums) found.sums++;
  }

  /** A word that many rows have without sums is a category, such as Average beside Good and Poor. */
  notes(): readonly string[] {
    return [...this.#candidates]
      .filter(
        ([word, { count, sums, isLeading }]) => CLEAR.test(word) || 2 * sums > count || (count === 1 && isLeading),
      )
      .map(([, candidates]) => noteOn(candidates));
  }

  #examine(word: string, at: number): WordKind {
    const kind = kindOfWord(word);
    this.#known[at] ??= new Map();
    const words = this.#known[at];
    // The word is copied, because a cell keeps the whole block of text in memory that it was cut from.
    if (words.size < MAX_KNOWN_WORDS && word.length <= MAX_WORD_LENGTH) words.set(structuredClone(word), kind);
    return kind;
  }

  #hasSums(values: readonly number[], isNamed: boolean): boolean {
    let [numbers, sums] = [0, 0];
    for (let at = 0; at < values.length; at++) {
      const value = values[at] as number;
      if (Number.isNaN(value) || value === 0) continue;
      numbers++;
      if (this.#all[at]?.equals(value, isNamed) || this.#section[at]?.equals(value, isNamed)) sums++;
    }
    return sums > 0 && (isNamed || 2 * sums >= numbers);
  }

  #addUp(values: readonly number[]): void {
    values.forEach((value, at) => {
      if (Number.isNaN(value) || value === 0) return;
      this.#all[at] ??= new Sum();
      this.#all[at].add(value);
      this.#section[at] ??= new Sum();
      this.#section[at].add(value);
    });
  }
}

function noteOn({ cell, rows, count }: Candidates): SafeText {
  const sign = cell === undefined ? 'the sums of rows above' : quotedCell(cell);
  return count === 1
    ? safe`Row ${rows[0]} has ${sign}, but is read like any other row. If it is a total, remove it.`
    : safe`${count} rows look like totals, but are read like any other row: ${notData(listed(rows.map(String)))}. The first has ${sign}. If they are totals, remove them.`;
}
