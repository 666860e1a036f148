/** Collects the texts of a column that has too many for one feature each. */
import { plainText } from '../names.ts';
import { safe } from '../safe-text.ts';
import type { TableRecord } from '../text/cells.ts';
import { freeTextAdvice } from '../text/column-notes.ts';
import { hasControlCharacter, isGarbled } from '../text/control-characters.ts';
import type { SurveyOptions } from '../text/survey.ts';
import { isListed, isMissing } from '../text/values.ts';

/** For all columns of a table together. */
export const MAX_CODES = 500_000;
export const MAX_CODE_LENGTH = 128;
/** A column in which a larger share of the cells differ names its rows. */
export const MAX_UNIQUE_SHARE = 0.9;

export class CodeSurvey {
  readonly #at: number;
  readonly #limit: number;
  readonly #options: SurveyOptions;
  readonly #codes = new Set<string>();
  #cells = 0;
  #isTooLarge = false;

  /**
   * @param at index of the column in the file
   * @param limit maximum number of codes
   */
  constructor(at: number, limit: number, options: SurveyOptions) {
    this.#at = at;
    this.#limit = limit;
    this.#options = options;
  }

  add({ cells }: TableRecord): void {
    const cell = cells[this.#at] ?? '';
    const { missingValues } = this.#options;
    const isAbsent = missingValues === undefined ? isMissing(cell) : cell === '' || isListed(cell, missingValues);
    if (isAbsent || this.#isTooLarge) return;
    this.#cells++;
    const code = plainText(cell);
    if (this.#codes.has(code)) return;
    this.#isTooLarge = code.length > MAX_CODE_LENGTH || this.#codes.size === this.#limit;
    // Copied, because a part of a long line would keep the whole line in memory.
    this.#codes.add(Buffer.from(code).toString());
  }

  /** The sorted codes; undefined if the cells are identifiers, sentences or damaged texts. */
  finish(): readonly string[] | undefined {
    if (this.#isTooLarge || this.#codes.size > MAX_UNIQUE_SHARE * this.#cells) return undefined;
    const codes = [...this.#codes].sort();
    const isValidText = this.#options.isValidText?.();
    const isDamaged = codes.some((code) => isGarbled(code, isValidText) || hasControlCharacter(code));
    return isDamaged || freeTextAdvice(safe``, codes).length > 0 ? undefined : codes;
  }
}
