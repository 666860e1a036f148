/**
 * From text to ids. The vocabulary and its algorithm are those of @huggingface/tokenizers. The steps before them are done here, because
 * that library only approximates those of Python's.
 */
import { type Section, tokenSplitter } from './added-tokens.ts';
import { type Library, type LibraryTokenizer, type Place, type Step, stepsOf } from './library.ts';
import { normalizerOf } from './normalizers.ts';
import { preTokenizerOf } from './pre-tokenizers.ts';

export interface Encoding {
  encode(text: string, place: Place, addSpecialTokens: boolean): readonly number[];
  /** Looks for no added tokens in the texts, and makes none of the `reserved` ids from them. */
  encodeSections(sections: readonly Section[], place: Place, reserved: ReadonlySet<number>): readonly number[];
  /** Joins the ids of two texts with the special tokens of a pair. `types` are the `token_type_ids` of transformers. */
  pair(first: readonly number[], second: readonly number[]): Readonly<Record<'ids' | 'types', readonly number[]>>;
}

interface Files {
  /** tokenizer.json */
  readonly definition: Step;
  /** tokenizer_config.json */
  readonly config: Step;
}

export function encodingOf(files: Files, tokenizer: LibraryTokenizer, library: Library): Encoding {
  const { normalizers, preTokenizers } = effectiveSteps(files);
  const normalize = normalizerOf(normalizers, library);
  const wordsOf = preTokenizerOf(preTokenizers, library);
  const { raw = [], normal = [] } = Object.groupBy(tokenizer.added_tokens, (one) =>
    one.normalized ? 'normal' : 'raw',
  );
  const splitRaw = tokenSplitter(raw);
  const splitNormal = tokenSplitter(normal, (content) => normalize(content, 'first'));
  // The library puts added tokens into the vocabulary, where it would find them within words too.
  const vocabulary = tokenizer.added_tokens.some(({ single_word }) => single_word)
    ? new library.Tokenizer({ ...files.definition, added_tokens: [] }, files.config)
    : tokenizer;
  const idOf = (token: string): number => tokenizer.token_to_id(token) ?? tokenizer.model.unk_token_id ?? Number.NaN;
  const tokensOf = (text: string, place: Place): string[] =>
    text === '' ? [] : wordsOf(text, place).flatMap((word) => tokensOfWord(word, vocabulary));
  return {
    encode(text, place, addSpecialTokens) {
      const tokens = flatten(splitRaw(text.toWellFormed()), place, (section, where) =>
        flatten(splitNormal(normalize(section, where)), where, tokensOf),
      );
      return (tokenizer.post_processor?.(tokens, null, addSpecialTokens).tokens ?? tokens).map(idOf);
    },
    pair(first, second) {
      const joined = tokenizer.post_processor?.(first, second, true) ?? {
        tokens: [...first],
        tokens_pair: [...second],
      };
      const ids = [...joined.tokens, ...(joined.tokens_pair ?? [])].map((one) =>
        typeof one === 'string' ? idOf(one) : one,
      );
      return { ids, types: joined.token_type_ids ?? ids.map((_, at) => Number(at >= joined.tokens.length)) };
    },
    encodeSections(sections, place, reserved) {
      const isFree = (token: string): boolean => !reserved.has(idOf(token));
      // A vocabulary can have a reserved token among its ordinary ones.
      const spelled = (token: string): string[] =>
        isFree(token) ? [token] : [...token].flatMap((one) => tokensOfWord(one, vocabulary)).filter(isFree);
      return flatten(sections, place, (text, where) =>
        tokensOf(normalize(text.toWellFormed(), where), where).flatMap(spelled),
      ).map(idOf);
    },
  };
}

const flatten = (
  sections: readonly Section[],
  place: Place,
  tokensOf: (text: string, place: Place) => string[],
): string[] =>
  sections.flatMap((one, at) => (typeof one === 'string' ? tokensOf(one, at === 0 ? place : 'later') : one.content));

/** One word at a time, or the library would fuse the unknown tokens of several. */
function tokensOfWord(word: string, tokenizer: LibraryTokenizer): string[] {
  const { model } = tokenizer;
  const isKnown = (token: string): boolean => tokenizer.token_to_id(token) !== undefined;
  if (model.config.byte_fallback === true) {
    return model([word]).flatMap((token) => {
      const bytes = isKnown(token) ? undefined : Array.from(Buffer.from(token), byteToken);
      return bytes?.every(isKnown) ? bytes : token;
    });
  }
  // BPE without a token for unknown characters drops them first, and then merges their neighbours.
  const dropsUnknown = model.merges !== undefined && model.unk_token_id === undefined;
  return model([dropsUnknown && !isKnown(word) ? [...word].filter(isKnown).join('') : word]);
}

const byteToken = (byte: number): string => `<0x${byte.toString(16).toUpperCase().padStart(2, '0')}>`;

/** With `legacy: false`, transformers puts no space after the special tokens of a Llama tokenizer, whatever tokenizer.json says. */
function effectiveSteps({ definition, config }: Files): Record<'normalizers' | 'preTokenizers', readonly Step[]> {
  const [normalizers, preTokenizers] = [stepsOf(definition.normalizer), stepsOf(definition.pre_tokenizer)];
  const isLlama = /^LlamaTokenizer(Fast)?$/.test(String(config.tokenizer_class));
  // Some byte-level tokenizers name this class too.
  const isSentencePiece = [...normalizers, ...preTokenizers].some((step) => (step.content ?? step.replacement) === '▁');
  if (!(isLlama && isSentencePiece && config.legacy === false)) return { normalizers, preTokenizers };
  const scheme = config.add_prefix_space === false ? 'never' : 'first';
  return { normalizers: [], preTokenizers: [{ type: 'Metaspace', prepend_scheme: scheme, split: false }] };
}
