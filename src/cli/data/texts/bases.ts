/** The pretrained encoders that `train` and `data` choose or advise for texts. Pure. */
import { hasOtherLanguages } from './language.ts';

export interface TextBase {
  readonly hub: string;
  /** Texts are cut at this length, which includes the special tokens. */
  readonly maxTokens: number;
}

export interface TextBases {
  /** Small, and trained to embed sentences. */
  readonly usual: TextBase;
  /** Slower, but reads more of a text. */
  readonly longer: TextBase;
}

export const ENGLISH_BASES: TextBases = {
  usual: { hub: 'sentence-transformers/all-MiniLM-L6-v2', maxTokens: 256 },
  longer: { hub: 'intfloat/e5-small-v2', maxTokens: 512 },
};

export const MULTILINGUAL_BASES: TextBases = {
  usual: { hub: 'sentence-transformers/paraphrase-multilingual-MiniLM-L12-v2', maxTokens: 128 },
  longer: { hub: 'google-bert/bert-base-multilingual-cased', maxTokens: 512 },
};

export const basesFor = (texts: readonly string[]): TextBases =>
  hasOtherLanguages(texts) ? MULTILINGUAL_BASES : ENGLISH_BASES;

/** The hub ignores the case of names. */
export const baseAmong = ({ usual, longer }: TextBases, hub: string | undefined): TextBase | undefined =>
  [usual, longer].find((base) => base.hub.toLowerCase() === hub?.toLowerCase());
