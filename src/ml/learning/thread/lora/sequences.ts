import type { Lora } from '../../../../api/index.ts';
import { commonLength, TOKENIZATION, type Tokenization } from '../../../../lib/base/index.ts';
import { BadInputError, type Conversation, type SafeText } from '../../../data/index.ts';
import type { DecoderModel, TokenSequence } from '../../../pretrained/index.ts';
import { allAssistantTurns, learnedTurns, type Masked } from './learned-turns.ts';

/** By default, texts are split into pieces with this many predicted tokens. Short rows make short steps, and so frequent exchanges. */
export const PIECE_TOKENS = 128;
/** Chats and prompts with completions cannot be split, and are by default truncated to this length. Memory grows with it. */
const MAX_TOKENS = 512;

type Tokenizing = Pick<DecoderModel, 'tokenizer' | 'chat' | 'answer' | 'endTokens' | 'contextLength'> &
  Pick<Lora, 'maxLength'>;

export const maxTokensOf = ({ contextLength, maxLength = MAX_TOKENS }: Tokenizing): number =>
  Math.min(contextLength, maxLength);

/** The most predicted tokens in a piece of a text. */
export const pieceTokensOf = (model: Tokenizing): number =>
  Math.min(model.maxLength ?? PIECE_TOKENS, maxTokensOf(model) - 1);

/** What a row of the data becomes. It has no sequences if nothing is left to predict. */
export interface Tokenized {
  readonly sequences: readonly TokenSequence[];
  readonly isTruncated: boolean;
  readonly notes?: readonly SafeText[];
}

/**
 * Only completions and the answers of the assistant count in the loss.
 * @throws BadInputError if the chat template fails, or the row cannot be learned as it is meant
 */
export function tokenize(
  model: Tokenizing,
  conversation: Conversation,
  tokenization: Tokenization = TOKENIZATION,
): Tokenized {
  const limit = maxTokensOf(model);
  if (conversation.isBad === true && tokenization >= 3) return { sequences: [], isTruncated: false };
  if ('messages' in conversation) {
    const { messages, asWritten = messages, unsupported } = conversation;
    if (tokenization === 1) return truncated(allAssistantTurns(model, asWritten, limit), limit);
    if (unsupported !== undefined) throw new BadInputError(unsupported);
    if (tokenization === 2 && conversation.tools !== undefined)
      throw new BadInputError('It has tools, which this Model does not read. Set data.tokenization to 3.');
    const { sequences, notes } = learnedTurns(model, conversation, limit, tokenization);
    return { ...truncated(sequences, limit), notes };
  }
  const { prompt, completion } = conversation;
  if (completion.trim() === '') return { sequences: [], isTruncated: false };
  const { tokenizer, endTokens } = model;
  const encode = (text: string): readonly number[] => tokenizer.encode(text, { addSpecialTokens: true, tokenization });
  const ended = (text: readonly number[]): readonly number[] =>
    endTokens.includes(text.at(-1) ?? -1) ? text : text.concat(endTokens.slice(0, 1));
  const all = ended(encode(prompt + completion));
  if (prompt !== '') {
    const served = encode(prompt);
    // A model that is given the prompt could never write a token that spans its end.
    const tokens =
      tokenization === 1 || commonLength(all, served) === served.length
        ? all
        : ended(
            served.concat(
              tokenizer.encode(completion, { addSpecialTokens: false, isContinuation: true, tokenization }),
            ),
          );
    return truncated([{ tokens, spans: [[commonLength(tokens, served), tokens.length]] }], limit);
  }
  // Pieces have equal lengths, and overlap by one token so that each is predicted once.
  const pieces = Math.ceil((all.length - 1) / pieceTokensOf(model));
  const startOf = (piece: number): number => Math.floor((piece * (all.length - 1)) / pieces);
  const sequences = range(0, pieces).flatMap((piece) => {
    const tokens = all.slice(startOf(piece), startOf(piece + 1) + 1);
    return sequenceOf(tokens, range(1, tokens.length));
  });
  return { sequences, isTruncated: false };
}

function truncated(all: readonly Masked[], limit: number): Tokenized {
  const sequences = all.flatMap(({ tokens, spans }) =>
    sequenceOf(tokens, [...new Set(spans.flatMap(([start, end]) => range(start, Math.min(limit, end))))]),
  );
  return { sequences, isTruncated: all.some(({ tokens }) => tokens.length > limit) };
}

/** The tokens up to the last predicted one. The first token cannot be predicted. */
function sequenceOf(tokens: readonly number[], positions: readonly number[]): readonly TokenSequence[] {
  const predicted = Int32Array.from(positions.filter((at) => at > 0)).sort();
  const last = predicted.at(-1);
  return last === undefined ? [] : [{ tokens: Int32Array.from(tokens.slice(0, last + 1)), predicted }];
}

const range = (start: number, end: number): number[] => Array.from({ length: end - start }, (_, i) => start + i);
