import { z } from 'zod';
import { errorMessage } from '../../base/index.ts';
import { malformed, PretrainedError } from '../errors.ts';
import type { Checkpoint } from './checkpoint.ts';
import { readWordPieces } from './word-pieces.ts';

/** Converts between text and token ids, as the library tokenizers does. */
export interface Tokenizer {
  /** The content of tokenizer_config.json. */
  readonly config: Readonly<Record<string, unknown>>;
  /** Does not truncate. */
  encode(text: string, options: { readonly addSpecialTokens: boolean }): readonly number[];
  /** Leaves out special tokens. */
  decode(ids: readonly number[]): string;
  idOf(token: string): number | undefined;
  highestId(): number;
}

/** The part of @huggingface/tokenizers that is used. Its own declarations do not resolve under Node's rules. */
interface Library {
  readonly Tokenizer: new (
    definition: object,
    config: object,
  ) => {
    encode(text: string, options: { add_special_tokens: boolean }): { ids: number[] };
    decode(ids: number[], options: { skip_special_tokens: boolean; clean_up_tokenization_spaces: boolean }): string;
    token_to_id(token: string): number | undefined;
    get_vocab(withAddedTokens: boolean): Map<string, number>;
  };
}

/** @throws PretrainedError */
export async function loadTokenizer(checkpoint: Checkpoint): Promise<Tokenizer> {
  const definition = (await checkpoint.json('tokenizer.json', z.looseObject({}))) ?? (await readWordPieces(checkpoint));
  if (definition === undefined) {
    throw new PretrainedError(
      'PretrainedUnsupported',
      'The model has no tokenizer.json. Save its tokenizer with AutoTokenizer.save_pretrained, and name that folder in architecture.pretrained.claim.',
    );
  }
  const config = (await checkpoint.json('tokenizer_config.json', z.looseObject({}))) ?? {};
  const library = (await import('@huggingface/tokenizers')) as unknown as Library;
  const tokenizer = blamingFile(() => new library.Tokenizer(definition, config));
  const decoding = { skip_special_tokens: true, clean_up_tokenization_spaces: false };
  return {
    config,
    encode: (text, { addSpecialTokens }) =>
      blamingFile(() => tokenizer.encode(text, { add_special_tokens: addSpecialTokens }).ids),
    decode: (ids) => (ids.length === 0 ? '' : tokenizer.decode([...ids], decoding)),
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
