import type { Tokenization } from '../../../lib/base/index.ts';
import { BadInputError } from '../../data/index.ts';
import type { Checkpoint, Tokenizer } from '../checkpoint/index.ts';
import { loadTokenizer } from '../checkpoint/tokenizer.ts';
import { malformed } from '../errors.ts';
import { type Input, MASKED, type TextNetwork } from './family.ts';
import { poolingFeeds, poolOf } from './pooling.ts';
import { readSentenceSettings } from './sentence-transformers.ts';

/** To bound the time, only the start of a text is tokenized. A longer one is tried if it has too few tokens. */
const CHARACTERS_PER_TOKEN = [2, 8, 32];
/** A cut changes the tokens of the last word. WordPiece splits words of up to 100 characters. */
const CUT_TOKENS = 100;

/** Tokenizes, truncates and pads texts for a network. @throws PretrainedError */
export async function textInput(checkpoint: Checkpoint, network: TextNetwork): Promise<Input> {
  const settings = await readSentenceSettings(checkpoint);
  const tokenizer = await loadTokenizer(checkpoint);
  const { vocabulary, sizes } = network;
  const known = (ids: readonly number[]): readonly number[] => {
    const at = ids.findIndex((id) => !(Number.isInteger(id) && id >= 0 && id < vocabulary));
    if (at < 0) return ids;
    throw malformed(`The tokenizer has the token id ${ids[at]}, but vocab_size in config.json is ${vocabulary}`);
  };
  const { before, after } = specialTokensOf(tokenizer);
  known([...before, ...after, tokenizer.highestId()]);
  const { model_max_length: stated } = tokenizer.config;
  const wanted = settings.maxTokens ?? (typeof stated === 'number' ? Math.floor(stated) : network.maxTokens);
  const maxTokens = Math.min(wanted, network.maxTokens);
  const room = maxTokens - before.length - after.length;
  if (room < 1) throw malformed(`The model takes at most ${maxTokens} tokens, which leaves no room for a text`);
  const single = (ids: readonly number[]): readonly number[] => [...before, ...known(ids.slice(0, room)), ...after];
  const pair = (first: readonly number[], second: readonly number[]): readonly number[] => {
    const shared = maxTokens - tokenizer.pair([], []).ids.length;
    if (shared < 2) throw new BadInputError(`The model takes ${maxTokens} tokens, too few for a pair. Send one text.`);
    const kept = keptOfFirst(first.length, second.length, shared);
    const { ids, types } = tokenizer.pair(first.slice(0, kept), second.slice(0, shared - kept));
    return known(ids).map((id, at) => (network.hasTokenTypes && types[at] === 1 ? id + vocabulary : id));
  };
  const encode = (text: string, tokenization: Tokenization): readonly number[] =>
    tokenizer.encode(settings.isLowerCase ? text.toLowerCase() : text, { addSpecialTokens: false, tokenization });
  const tokensOf = (text: string, tokenization: Tokenization): readonly number[] =>
    firstTokens((start) => encode(start, tokenization), text, maxTokens);
  return {
    maxTokens,
    tokens: {
      vocabulary,
      decode: tokenizer.decode,
      bytesOf: tokenizer.bytesOf,
      encode(text, isBare, tokenization) {
        const ids = encode(text.toWellFormed(), tokenization);
        return isBare ? ids : [...before, ...ids, ...after];
      },
    },
    pooling: settings.pooling,
    isNormalized: settings.isNormalized,
    async prepare(input, tokenization) {
      if (input instanceof Uint8Array) throw new BadInputError('This model reads texts, not images. Send a text.');
      // The receipt for a pair thus names a tokenization that 0.3.0 does not judge. That release would take the answer for forged.
      if (typeof input !== 'string' && tokenization === 1)
        throw new BadInputError('Tokenization 1 has no pairs. Send one text.');
      const texts: readonly string[] = typeof input === 'string' ? [input] : input;
      const [first = [], second] = texts.map((text) => tokensOf(text, tokenization));
      const all = Int32Array.from(second === undefined ? single(first) : pair(first, second));
      if (all.length === 0) throw new BadInputError('The text has no tokens. Send a text that is not empty.');
      const fitting = second === undefined ? room : maxTokens - tokenizer.pair([], []).ids.length;
      const isReadInPart = texts.some(({ length }) => length > Math.max(...CHARACTERS_PER_TOKEN) * maxTokens);
      return { input: all, isTruncated: isReadInPart || first.length + (second?.length ?? 0) > fitting };
    },
    encode(layers) {
      const { g } = layers;
      const ids = g.input('ids', 'int32', ['batch', 'tokens']);
      const types = g.input('types', 'int32', ['batch', 'tokens']);
      const positions = g.input('positions', 'int32', ['batch', 'tokens']);
      const mask = g.input('mask', 'float32', ['batch', 1, 1, 'tokens']);
      const hidden = network.encode(layers, { ids, types, positions, mask });
      return poolOf(g, g.reshape(hidden, [g.dim(ids, 0), -1, sizes.size]), sizes.size, mask);
    },
    feeds(batch) {
      const lengths = batch.map(({ length }) => length);
      const tokens = Math.max(...lengths);
      const ids = new Int32Array(batch.length * tokens);
      const positions = new Int32Array(ids.length);
      const mask = new Float32Array(ids.length).fill(MASKED);
      for (const [row, sequence] of batch.entries()) {
        ids.set(sequence, row * tokens);
        positions.set(network.positionsOf(Int32Array.from(sequence)), row * tokens);
        mask.fill(0, row * tokens, row * tokens + sequence.length);
      }
      return {
        ids: { shape: [batch.length, tokens], data: ids.map((id) => id % vocabulary) },
        types: { shape: [batch.length, tokens], data: ids.map((id) => Number(id >= vocabulary)) },
        positions: { shape: [batch.length, tokens], data: positions },
        mask: { shape: [batch.length, 1, 1, tokens], data: mask },
        ...poolingFeeds(lengths),
        ...network.feeds?.(batch.length, tokens),
      };
    },
  };
}

/** How many tokens the first text of a pair keeps. The longer text is truncated first, as by `longest_first` of transformers. */
function keptOfFirst(first: number, second: number, room: number): number {
  const half = first > second ? Math.ceil(room / 2) : Math.floor(room / 2);
  return Math.min(first, Math.max(half, room - second));
}

/** Tokens of a text, of which the first `count` are as if all of it had been tokenized. */
function firstTokens(encode: (text: string) => readonly number[], text: string, count: number): readonly number[] {
  let ids: readonly number[] = [];
  for (const characters of CHARACTERS_PER_TOKEN) {
    const start = text.slice(0, characters * count).toWellFormed();
    ids = encode(start);
    if (start.length === text.length || ids.length >= count + CUT_TOKENS) break;
  }
  return ids;
}

/** The tokens that a tokenizer puts around every text. */
function specialTokensOf(tokenizer: Tokenizer): Record<'before' | 'after', readonly number[]> {
  const plain = tokenizer.encode('a', { addSpecialTokens: false });
  const whole = tokenizer.encode('a', { addSpecialTokens: true });
  const start = whole.findIndex((_, from) => plain.every((id, at) => whole[from + at] === id));
  if (start < 0 || plain.length === 0) throw malformed('The tokenizer loses the text that it is given');
  return { before: whole.slice(0, start), after: whole.slice(start + plain.length) };
}
