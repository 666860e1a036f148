/** Says where a base does not fit the texts: in their language, or in their length. */
import type { Io } from '../../io.ts';
import { baseAmong, basesFor, ENGLISH_BASES, MULTILINGUAL_BASES, type TextBases } from './bases.ts';
import { type BaseSource, type CutTexts, cutTextsOf } from './cut-texts.ts';

export interface TextNoteOptions {
  /** A sample of the texts, or all. */
  readonly texts: readonly string[];
  /** How many texts the file has. */
  readonly rows: number;
  readonly base: BaseSource;
  /** Whether the base was chosen for these texts, and not by the user. */
  readonly isDefault: boolean;
  /** How the user gets another base, such as "set --base to NAME". */
  readonly stepTo: (hub: string) => string;
}

/** Throws only when `io.signal` is aborted. */
export async function textNotes(options: TextNoteOptions, io: Pick<Io, 'env' | 'signal'>): Promise<readonly string[]> {
  const bases = basesFor(options.texts);
  const cut = await cutTextsOf(options.texts, options.base, io);
  return [...languageNotes(bases, options), ...(cut.count === 0 ? [] : [cutNote(cut, bases, options)])];
}

function languageNotes(bases: TextBases, { base, isDefault, stepTo }: TextNoteOptions): readonly string[] {
  if (bases !== MULTILINGUAL_BASES) return [];
  const found = 'Many texts do not seem to be English';
  if (isDefault)
    return [`${found}, so the base is a multilingual one. If they are, ${stepTo(ENGLISH_BASES.usual.hub)}.`];
  if (baseAmong(ENGLISH_BASES, base.hub) === undefined) return [];
  return [`${found}, but the base knows only English. For a multilingual one, ${stepTo(bases.usual.hub)}.`];
}

function cutNote(cut: CutTexts, { longer }: TextBases, { texts, rows, stepTo }: TextNoteOptions): string {
  const { count, maxTokens, estimated } = cut;
  const percent = Math.max(1, Math.round((100 * count) / texts.length));
  const share = `${percent} % of the texts (${count} of ${texts.length < rows ? 'a sample of ' : ''}${texts.length})`;
  const reader = estimated === 'count and limit' ? 'Most bases read' : 'The base reads';
  const finding =
    estimated === undefined
      ? `${share} are cut.`
      : `an estimated ${share} are cut. The tokenizer was not at hand to count them.`;
  const other = maxTokens < longer.maxTokens ? ` Or, to read ${longer.maxTokens} tokens, ${stepTo(longer.hub)}.` : '';
  return `${reader} only the first ${maxTokens} tokens, so ${finding} Shorten them, or put what matters first.${other}`;
}
