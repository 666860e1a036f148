/** Collects the frequent words of a column of `data.words`. It sees no labels. */
import type { SourceColumn } from '../schema.ts';
import type { TableRecord } from '../text/cells.ts';
import type { SurveyOptions } from '../text/survey.ts';
import { isListed } from '../text/values.ts';
import { wordsOf } from './split-words.ts';

/** For a column. The index of a word must fit into 16 bits. */
export const MAX_WORDS = 50_000;
/** A word in fewer rows has hardly any effect. */
export const MIN_WORD_ROWS = 3;
/** Words that are counted at once, in all columns of a table together. */
const MAX_COUNTED_WORDS = 300_000;

interface Count {
  rows: number;
  /** The number of the last cell with the word, so that no cell counts twice. */
  lastCell: number;
}

export class WordSurvey {
  readonly #at: number;
  readonly #limit: number;
  readonly #options: SurveyOptions;
  #counts = new Map<string, Count>();
  #cells = 0;
  #filled = 0;
  #hasListed = false;

  /**
   * @param at index of the column in the file
   * @param columns number of the table's columns with words
   */
  constructor(at: number, columns: number, options: SurveyOptions) {
    this.#at = at;
    this.#limit = Math.floor(MAX_COUNTED_WORDS / columns);
    this.#options = options;
  }

  add({ cells }: TableRecord): void {
    const cell = cells[this.#at] ?? '';
    this.#cells++;
    if (cell === '') return;
    if (isListed(cell, this.#options.missingValues)) {
      this.#hasListed = true;
      return;
    }
    this.#filled++;
    for (const word of wordsOf(cell)) this.#count(word);
  }

  /** The column without effects; undefined if it is empty. */
  finish(name: string | undefined): SourceColumn | undefined {
    if (this.#filled === 0) return undefined;
    const { isFilled, missingValues = [] } = this.#options;
    const frequent = this.#mostFrequent(MAX_WORDS).filter(([, { rows }]) => rows >= MIN_WORD_ROWS);
    return {
      ...(name !== undefined && { name }),
      ...(this.#hasListed && { missingValues }),
      kind: 'text',
      words: frequent.map(([word]) => word).sort(),
      fill: null,
      ...(isFilled && { empty: this.#filled < this.#cells ? 'feature' : 'neutral' }),
    };
  }

  #count(word: string): void {
    const count = this.#counts.get(word);
    if (count === undefined) {
      if (this.#counts.size >= this.#limit) this.#counts = new Map(this.#mostFrequent(this.#limit / 2));
      // Copied, because a part of a long line would keep the whole line in memory.
      this.#counts.set(Buffer.from(word).toString(), { rows: 1, lastCell: this.#cells });
    } else if (count.lastCell !== this.#cells) {
      count.rows++;
      count.lastCell = this.#cells;
    }
  }

  #mostFrequent(words: number): readonly (readonly [string, Count])[] {
    return [...this.#counts].sort(([, a], [, b]) => b.rows - a.rows).slice(0, words);
  }
}
