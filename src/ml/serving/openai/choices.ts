import { randomUUID } from 'node:crypto';
import type { CompletionPiece } from '../../inference/index.ts';

/** The entries of `choices` in an answer. Receipts cover their bytes, so the order of the fields must not change. */

type TokenLogprob = NonNullable<CompletionPiece['logprobs']>[number];
type ToolCallDelta = NonNullable<CompletionPiece['toolCalls']>[number];

/** Writes one choice, either whole or as a stream. */
export interface ChoiceWriter {
  whole(pieces: readonly CompletionPiece[]): object;
  /** One entry for each chunk that the next piece gives. */
  chunks(piece: CompletionPiece): Iterable<object>;
}

const entryOf = (index: number, fields: object, logprobs: object | null = null, last?: CompletionPiece): object => ({
  index,
  ...fields,
  logprobs,
  finish_reason: last?.finishReason ?? null,
  ...(last?.stopText !== undefined && { stop_reason: last.stopText }),
});

export function chatChoice(index: number, includesLogprobs: boolean): ChoiceWriter {
  let hasBegun = false;
  const logprobsOf = (tokens: readonly TokenLogprob[]) =>
    includesLogprobs ? { content: tokens.map(chatLogprobOf), refusal: null } : null;
  return {
    whole(pieces) {
      const text = pieces.map((piece) => piece.text).join('');
      const calls = wholeCalls(pieces.flatMap((piece) => piece.toolCalls ?? []));
      const fields = calls.length > 0 ? { content: text || null, tool_calls: calls } : { content: text };
      const reasoning = pieces.map((piece) => piece.reasoning ?? '').join('');
      const thought = reasoning !== '' && { reasoning_content: reasoning };
      const logprobs = logprobsOf(pieces.flatMap((piece) => piece.logprobs ?? []));
      return entryOf(
        index,
        { message: { role: 'assistant', ...fields, ...thought, refusal: null } },
        logprobs,
        pieces.at(-1),
      );
    },
    *chunks(piece) {
      const { text, toolCalls = [], logprobs = [] } = piece;
      if (!hasBegun) yield entryOf(index, { delta: { role: 'assistant', content: '' } });
      hasBegun = true;
      if (piece.reasoning !== undefined) yield entryOf(index, { delta: { reasoning_content: piece.reasoning } });
      if (text !== '' || logprobs.length > 0) yield entryOf(index, { delta: { content: text } }, logprobsOf(logprobs));
      for (const call of toolCalls)
        yield entryOf(index, { delta: { tool_calls: [{ index: call.index, ...callOf(call) }] } });
      if (piece.finishReason !== undefined) yield entryOf(index, { delta: {} }, null, piece);
    },
  };
}

/** Only the beginning of a call has its name, and gets an id. */
const callOf = ({ name, arguments: text }: ToolCallDelta): object =>
  name === undefined
    ? { function: { arguments: text } }
    : { id: `call_${randomUUID().replaceAll('-', '')}`, type: 'function', function: { name, arguments: text } };

const wholeCalls = (deltas: readonly ToolCallDelta[]): readonly object[] =>
  [...Map.groupBy(deltas, ({ index }) => index)].map(([index, parts]) =>
    callOf({ index, ...parts[0], arguments: parts.map((part) => part.arguments).join('') }),
  );

const scoreOf = ({ token, logprob, bytes }: Omit<TokenLogprob, 'top'>): object => ({ token, logprob, bytes });
const chatLogprobOf = (one: TokenLogprob): object => ({ ...scoreOf(one), top_logprobs: one.top.map(scoreOf) });

export function textChoice(index: number, includesLogprobs: boolean): ChoiceWriter {
  let offset = 0;
  const nextOffset = ({ bytes }: TokenLogprob): number => {
    const start = offset;
    // A token can be a part of a character. Each character has one byte that continues no other.
    offset += bytes.filter((byte) => byte >> 6 !== 0b10).length;
    return start;
  };
  const logprobsOf = (tokens: readonly TokenLogprob[]) =>
    includesLogprobs
      ? {
          tokens: tokens.map(({ token }) => token),
          token_logprobs: tokens.map(({ logprob }) => logprob),
          top_logprobs: tokens.map(alternativesOf),
          text_offset: tokens.map(nextOffset),
        }
      : null;
  return {
    whole: (pieces) =>
      entryOf(index, { text: pieces.map(textOf).join('') }, logprobsOf(pieces.flatMap(tokensOf)), pieces.at(-1)),
    *chunks(piece) {
      const [text, tokens] = [textOf(piece), tokensOf(piece)];
      if (text !== '' || tokens.length > 0) yield entryOf(index, { text }, logprobsOf(tokens));
      if (piece.finishReason !== undefined) yield entryOf(index, { text: '' }, null, piece);
    },
  };
}

const textOf = ({ promptText = '', text }: CompletionPiece): string => promptText + text;
const tokensOf = ({ promptLogprobs = [], logprobs = [] }: CompletionPiece) => [...promptLogprobs, ...logprobs];

/** The likeliest tokens and the chosen one. Of tokens that are written alike, the likeliest counts. */
function alternativesOf(chosen: TokenLogprob): object | null {
  if (chosen.logprob === null) return null;
  const byText = Map.groupBy([...chosen.top, chosen], ({ token }) => token);
  return Object.fromEntries([...byText].map(([token, [first]]) => [token, first?.logprob]));
}
