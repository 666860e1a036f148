/** Finds the totals that spreadsheets and reports have among their records. Their labels would be outliers. Pure. */
import { listed } from '../names.ts';
import { quantityOf } from '../quantities.ts';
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
const MAX_WORD_LENGTH = 60;
/** Totals are computed from numbers that are not yet rounded. */
const TOLERANCE = 0.001;
/** Fewer numbers can add up to the next one by chance. */
const MIN_TERMS = 5;
/** One more than `listed` shows. */
const KEPT_ROWS = 9;

/** The word of a cell that names a total, in lower case. */
export const totalWordIn = (cell: string): string | undefined =>
  cell.length > MAX_WORD_LENGTH ? undefined : TOTAL.exec(cell)?.[1]?.toLowerCase();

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

  constructor(decimal: Decimal) {
    this.#decimal = decimal;
  }

  add({ row, cells }: TableRecord): void {
    const values = cells.map((cell) => quantityOf(cell, this.#decimal));
    const words = cells.filter((cell, at) => cell !== '' && Number.isNaN(values[at]));
    const named = words.find(totalWordIn);
    const cell = named ?? words.find((word) => word.length <= MAX_WORD_LENGTH && WITH_TOTAL.test(word));
    const hasSums = this.#hasSums(values, cell !== undefined);
    if (named === undefined && !hasSums) {
      this.#addUp(values);
      return;
    }
    this.#section = [];
    const key = totalWordIn(named ?? '') ?? '';
    const found = this.#candidates.get(key) ?? { cell, isLeading: cell === words[0], rows: [], count: 0, sums: 0 };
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

  #hasSums(values: readonly number[], isNamed: boolean): boolean {
    let [numbers, sums] = [0, 0];
    for (const [at, value] of values.entries()) {
      if (Number.isNaN(value) || value === 0) continue;
      numbers++;
      if (this.#all[at]?.equals(value, isNamed) || this.#section[at]?.equals(value, isNamed)) sums++;
    }
    return sums > 0 && (isNamed || 2 * sums >= numbers);
  }

  #addUp(values: readonly number[]): void {
    for (const [at, value] of values.entries()) {
      if (Number.isNaN(value) || value === 0) continue;
      this.#all[at] ??= new Sum();
      this.#all[at].add(value);
      this.#section[at] ??= new Sum();
      this.#section[at].add(value);
    }
  }
}

function noteOn({ cell, rows, count }: Candidates): string {
  const sign = cell === undefined ? 'the sums of rows above' : quotedCell(cell);
  return count === 1
    ? `Row ${rows[0]} has ${sign}, but is read like any other row. If it is a total, remove it.`
    : `${count} rows look like totals, but are read like any other row: ${listed(rows.map(String))}. The first has ${sign}. If they are totals, remove them.`;
}
