import type { Conversation } from '../../../data/index.ts';
import type { DecoderModel, TokenSequence } from '../../../pretrained/index.ts';

/** Texts are split into pieces with this many predicted tokens. Short rows make short steps, and so frequent exchanges. */
export const PIECE_TOKENS = 128;
/** Chats and prompts with completions cannot be split, and are truncated to this length. Memory grows with it. */
const MAX_TOKENS = 512;

type Tokenizing = Pick<DecoderModel, 'tokenizer' | 'chat' | 'endTokens' | 'contextLength'>;

export const maxTokensOf = ({ contextLength }: Tokenizing): number => Math.min(contextLength, MAX_TOKENS);

/** What a row of the data becomes. It has no sequences if nothing is left to predict. */
export interface Tokenized {
  readonly sequences: readonly TokenSequence[];
  readonly isTruncated: boolean;
}

/** Only completions and the turns of the assistant count in the loss. @throws BadInputError if the chat template fails */
export function tokenize(model: Tokenizing, conversation: Conversation): Tokenized {
  const limit = maxTokensOf(model);
  if ('messages' in conversation) {
    const { messages } = conversation;
    if (!messages.some(({ role }) => role === 'assistant')) return { sequences: [], isTruncated: false };
    const all = model.chat(messages, { addGenerationPrompt: false });
    const lengthOf = (count: number, addGenerationPrompt: boolean): number =>
      count === messages.length
        ? all.length
        : commonLength(all, model.chat(messages.slice(0, count), { addGenerationPrompt }));
    const predicted: number[] = [];
    for (const [turn, { role }] of messages.entries()) {
      if (role !== 'assistant') continue;
      const start = turn === 0 ? 1 : lengthOf(turn, true);
      if (start >= limit) break;
      predicted.push(...range(start, Math.min(limit, lengthOf(turn + 1, false))));
    }
    return { sequences: sequenceOf(all, [...new Set(predicted)]), isTruncated: all.length > limit };
  }
  const { prompt, completion } = conversation;
  if (completion.trim() === '') return { sequences: [], isTruncated: false };
  const encode = (text: string): readonly number[] => model.tokenizer.encode(text, { addSpecialTokens: true });
  const text = encode(prompt + completion);
  const all = model.endTokens.includes(text.at(-1) ?? -1) ? text : text.concat(model.endTokens.slice(0, 1));
  if (prompt !== '') {
    const predicted = range(commonLength(all, encode(prompt)), Math.min(limit, all.length));
    return { sequences: sequenceOf(all, predicted), isTruncated: all.length > limit };
  }
  // Pieces have equal lengths, and overlap by one token so that each is predicted once.
  const pieces = Math.ceil((all.length - 1) / Math.min(PIECE_TOKENS, limit - 1));
  const startOf = (piece: number): number => Math.floor((piece * (all.length - 1)) / pieces);
  const sequences = range(0, pieces).flatMap((piece) => {
    const tokens = all.slice(startOf(piece), startOf(piece + 1) + 1);
    return sequenceOf(tokens, range(1, tokens.length));
  });
  return { sequences, isTruncated: false };
}

/** The tokens up to the last predicted one. The first token cannot be predicted. */
function sequenceOf(tokens: readonly number[], positions: readonly number[]): readonly TokenSequence[] {
  const predicted = Int32Array.from(positions.filter((at) => at > 0)).sort();
  const last = predicted.at(-1);
  return last === undefined ? [] : [{ tokens: Int32Array.from(tokens.slice(0, last + 1)), predicted }];
}

const range = (start: number, end: number): number[] => Array.from({ length: end - start }, (_, i) => start + i);

function commonLength(a: readonly number[], b: readonly number[]): number {
  const differing = b.findIndex((token, at) => token !== a[at]);
  return differing < 0 ? b.length : differing;
}
