/** Chooses the columns whose words are used beside the other columns, and says what follows from that. Pure. See ADR 119. */
import { MIN_ROWS } from '../few-rows/tally.ts';
import { listedInFull } from '../names.ts';
import { escapeInvisible } from '../text/control-characters.ts';
import { namesOf, type SampledColumn, SENTENCE_WORDS } from './column-roles.ts';

/** As many as `data.words` can name. */
const MAX_WORD_COLUMNS = 16;

export interface WordCandidates {
  /** The columns of `data.words`. If there are any, no other column is chosen. */
  readonly stated: readonly SampledColumn[];
  /** Texts that `--keep` names. */
  readonly kept: readonly SampledColumn[];
  /** The other texts. */
  readonly found: readonly SampledColumn[];
}

/** A version lists frequent words, so names and addresses are used only if the user asks for them. */
export function wordColumns({ stated, kept, found }: WordCandidates): readonly SampledColumn[] {
  const guessed = stated.length > 0 ? [] : found.filter((one) => !hasNamesOrAddresses(one));
  return [...stated, ...kept, ...guessed].slice(0, MAX_WORD_COLUMNS);
}

/** Judged by the header, or by short cells in which most words start with a capital letter: Dr. Anna van Dijk, 12 Mill Street. */
function hasNamesOrAddresses(column: SampledColumn): boolean {
  if (/addr|adres|street/i.test(column.name)) return true;
  if (column.hasWords(SENTENCE_WORDS)) return false;
  const words = column.cells.flatMap((cell) => cell.slice(0, 100).match(/\p{L}\S*/gu) ?? []);
  return /name/i.test(column.name) || 3 * words.filter((word) => /^\p{Lu}/u.test(word)).length > 2 * words.length;
}

export interface WordUse {
  readonly worded: readonly SampledColumn[];
  /** Texts that are left out, although their words could be used. */
  readonly leftOut: readonly SampledColumn[];
  /** The columns that a pretrained model would read. */
  readonly alone: readonly SampledColumn[];
}

export function wordNotes({ worded, leftOut, alone }: WordUse): readonly string[] {
  const asSetting = (columns: readonly SampledColumn[]): string => escapeInvisible(namesOf(columns).join(','));
  const notes: string[] = [];
  if (worded.length > 0)
    notes.push(
      `Used by their words, beside the other columns: ${listedInFull(namesOf(worded))}. ` +
        `Whoever may pull a version sees the words that ${MIN_ROWS} or more rows or groups have, also names.`,
    );
  if (leftOut.length > 0 && worded.length + leftOut.length <= MAX_WORD_COLUMNS)
    notes.push(
      `To use the words of ${listedInFull(namesOf(leftOut))}, set data.words to ${asSetting([...worded, ...leftOut])}.`,
    );
  if (alone.length > 0)
    notes.push(`To learn from the text alone, with a pretrained model, set data.text to ${asSetting(alone)}.`);
  return notes;
}
