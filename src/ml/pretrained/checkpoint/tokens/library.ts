/** The part of @huggingface/tokenizers that is used. Its own declarations do not resolve under Node's rules. */
export interface Library {
  readonly Tokenizer: new (definition: object, config: object) => LibraryTokenizer;
  /** It translates a pattern from the syntax of Oniguruma. */
  readonly SplitPreTokenizer: new (
    settings: object,
  ) => { readonly pattern: RegExp };
  readonly ByteLevelPreTokenizer: new (settings: object) => { readonly byte_encoder: Readonly<Record<number, string>> };
}

export interface LibraryTokenizer {
  readonly added_tokens: readonly AddedToken[];
  /** BPE, WordPiece or Unigram: from words to tokens. */
  readonly model: ((words: string[]) => string[]) & {
    readonly unk_token_id?: number | null;
    readonly merges?: unknown;
    readonly config: { readonly byte_fallback?: boolean };
  };
  readonly post_processor: PostProcessor | null;
  encode(text: string, options: { add_special_tokens: boolean }): { ids: number[] };
  decode(ids: number[], options: { skip_special_tokens: boolean; clean_up_tokenization_spaces: boolean }): string;
  id_to_token(id: number): string | undefined;
  token_to_id(token: string): number | undefined;
  get_vocab(withAddedTokens: boolean): Map<string, number>;
}

/** Puts special tokens around one or two lists, whose items it does not look at. Some kinds leave the second list in `tokens_pair`. */
type PostProcessor = <T>(
  tokens: readonly T[],
  pair: readonly T[] | null,
  addsSpecialTokens: boolean,
) => { tokens: (T | string)[]; tokens_pair?: T[] | null; token_type_ids?: number[] };

/** An entry of `added_tokens` in tokenizer.json. It is found in a text before that is split into words. */
export interface AddedToken {
  readonly id: number;
  readonly content: string;
  readonly special: boolean;
  /** Whether it is looked for in the normalized text. */
  readonly normalized: boolean;
  readonly single_word: boolean;
  readonly lstrip: boolean;
  readonly rstrip: boolean;
}

/** A normalizer or pre-tokenizer in tokenizer.json. */
export type Step = Readonly<Record<string, unknown>>;

/** Where a part of a text stands. `continuation` follows other tokens directly, so no space is put before it. */
export type Place = 'first' | 'later' | 'continuation';

/** The steps of a normalizer or pre-tokenizer, without their nesting. The library has checked their types. */
export function stepsOf(definition: unknown): readonly Step[] {
  const step = definition as Step | null;
  if (step === null) return [];
  if (step.type !== 'Sequence') return [step];
  return ((step.normalizers ?? step.pretokenizers ?? []) as unknown[]).flatMap(stepsOf);
}

export const patternOf = ({ pattern }: Step, library: Library): RegExp =>
  new library.SplitPreTokenizer({ pattern }).pattern;
