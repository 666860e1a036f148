import { z } from 'zod';
import { errorMessage, type Tokenization } from '../../../lib/base/index.ts';
import { malformed, PretrainedError } from '../errors.ts';
import type { Checkpoint } from './checkpoint.ts';
import { type Encoding, encodingOf } from './tokens/encoding.ts';
import type { AddedToken, Library } from './tokens/library.ts';
import { tokenBytes } from './tokens/token-bytes.ts';
import { readWordPieces } from './word-pieces.ts';

/** For these families, transformers follows tokenizer.json although tokenizer_config.json names the class of Llama. */
const IGNORING_CLASS: ReadonlySet<string> = new Set(['phi3', 'mistral']);

interface EncodeOptions {
  readonly addSpecialTokens: boolean;
  /** Whether the text follows other tokens directly, so that no space is put before it. */
  readonly isContinuation?: boolean;
  /** Default: the current one. */
  readonly tokenization?: Tokenization | undefined;
}

/** Converts between text and token ids, as the library tokenizers does. */
export interface Tokenizer extends Pick<Encoding, 'pair'> {
  /** The content of tokenizer_config.json. */
  readonly config: Readonly<Record<string, unknown>>;
  readonly addedTokens: readonly AddedToken[];
  /** Of the token for characters that the vocabulary lacks. */
  readonly unknownId: number | undefined;
  /** Does not truncate. */
  encode(text: string, options: EncodeOptions): readonly number[];
  encodeSections(
    ...given: [...Parameters<Encoding['encodeSections']>, tokenization?: Tokenization | undefined]
  ): readonly number[];
  /** Leaves out special tokens, unless it is told to keep them. */
  decode(ids: readonly number[], options?: { readonly keepsSpecial: boolean }): string;
  /** The UTF-8 of a token within a text, which may be a part of a character. Empty for an unknown id. */
  bytesOf(id: number): Uint8Array;
  idOf(token: string): number | undefined;
  highestId(): number;
}

export const missingTokenizer = (): PretrainedError =>
  new PretrainedError(
    'PretrainedUnsupported',
    'The model has no tokenizer.json. Save its tokenizer with AutoTokenizer.save_pretrained, and name that folder in architecture.pretrained.claim.',
  );

/** @throws PretrainedError */
export async function loadTokenizer(checkpoint: Checkpoint): Promise<Tokenizer> {
  const definition = (await checkpoint.json('tokenizer.json', z.looseObject({}))) ?? (await readWordPieces(checkpoint));
  if (definition === undefined) throw missingTokenizer();
  const config = (await checkpoint.json('tokenizer_config.json', z.looseObject({}))) ?? {};
  const library = (await import('@huggingface/tokenizers')) as unknown as Library;
  const tokenizer = blamingFile(() => new library.Tokenizer(definition, config));
  const encodingBy = (settings: typeof config): Encoding =>
    blamingFile(() => encodingOf({ definition: { ...definition }, config: settings }, tokenizer, library));
  const byClass = encodingBy(config);
  const encoding = IGNORING_CLASS.has(checkpoint.family)
    ? encodingBy({ ...config, tokenizer_class: undefined })
    : byClass;
  const encodingIn = (tokenization: Tokenization | undefined): Encoding => (tokenization === 2 ? byClass : encoding);
  return {
    config,
    addedTokens: tokenizer.added_tokens,
    unknownId: tokenizer.model.unk_token_id ?? undefined,
    encode: (text, { addSpecialTokens, isContinuation, tokenization }) =>
      blamingFile(() =>
        tokenization === 1
          ? tokenizer.encode(text, { add_special_tokens: addSpecialTokens }).ids
          : encodingIn(tokenization).encode(text, isContinuation ? 'continuation' : 'first', addSpecialTokens),
      ),
    encodeSections: (sections, place, reserved, tokenization) =>
      blamingFile(() => encodingIn(tokenization).encodeSections(sections, place, reserved)),
    pair: (...given) => blamingFile(() => encoding.pair(...given)),
    decode: (ids, options) =>
      ids.length === 0
        ? ''
        : tokenizer.decode([...ids], {
            skip_special_tokens: options?.keepsSpecial !== true,
            clean_up_tokenization_spaces: false,
          }),
    bytesOf: tokenBytes('decoder' in definition ? definition.decoder : null, tokenizer, library),
    idOf: (token) => tokenizer.token_to_id(token),
    highestId: () => blamingFile(() => [...tokenizer.get_vocab(true).values()].reduce((a, b) => Math.max(a, b), 0)),
  };
}

/** The library does not check its definition, so some faults show only when it is used. */
function blamingFile<T>(use: () => T): T {
  try {
    return use();
  } catch (error) {
    throw malformed(`tokenizer.json cannot be used (${errorMessage(error).slice(0, 120)})`, error);
  }
}
