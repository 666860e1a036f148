/** Which tokens of a chat count in the loss. */

import { commonLength, type Tokenization } from '../../../../lib/base/index.ts';
import { type Conversation, notData, type SafeText, safe } from '../../../data/index.ts';
import type { DecoderModel } from '../../../pretrained/index.ts';

type Chat = Extract<Conversation, { readonly messages: unknown }>;
type Messages = Chat['messages'];
type Chatting = Pick<DecoderModel, 'chat' | 'answer' | 'endTokens'>;

const NO_END_NOTE = safe`The chat template writes no end token after an answer, so the model does not learn to stop. Give it a template with {{ eos_token }}.`;

/** Tokens, and the spans of them that count. The end of a span is not part of it. */
export interface Masked {
  readonly tokens: readonly number[];
  readonly spans: readonly (readonly [start: number, end: number])[];
}

/**
 * Each answer follows the prompt that serving makes of the messages before it. Answers share a sequence, unless the template writes
 * earlier turns in another way than the last one.
 * @param limit it stops at the first answer that starts after this many tokens
 */
export function learnedTurns(
  model: Chatting,
  { messages, tools }: Chat,
  limit: number,
  tokenization: Tokenization,
): { readonly sequences: readonly Masked[]; readonly notes: readonly SafeText[] } {
  const notes: SafeText[] = [];
  const sequences: Masked[] = [];
  for (const [turn, { role, content, reasoning, toolCalls, isContext, isBad }] of messages.entries()) {
    if (role !== 'assistant' || isContext === true || (isBad && tokenization >= 3)) continue;
    const answer = model.answer(messages.slice(0, turn), content, { reasoning, toolCalls, tools, tokenization });
    const { tokens, start } = answer;
    notes.push(...(answer.notes ?? []).map(notData));
    if (!tokens.slice(start).some((id) => model.endTokens.includes(id))) notes.push(NO_END_NOTE);
    const previous = sequences.at(-1);
    const earlier = previous && spansWithin(tokens, previous, model.endTokens);
    if (earlier !== undefined) sequences.pop();
    sequences.push({ tokens, spans: [...(earlier ?? []), [start, tokens.length]] });
    if (start >= limit) break;
  }
  return { sequences, notes };
}

/** The spans of a sequence, if `tokens` begin with it. What follows the end token of its last answer may differ. */
function spansWithin(
  tokens: readonly number[],
  previous: Masked,
  endTokens: readonly number[],
): Masked['spans'] | undefined {
  const common = commonLength(tokens, previous.tokens);
  const [start = 0] = previous.spans.at(-1) ?? [];
  const isWhole = common === previous.tokens.length || tokens.slice(start, common).some((id) => endTokens.includes(id));
  return isWhole ? previous.spans.with(-1, [start, common]) : undefined;
}

/** Tokenization 1: every turn of the assistant counts, as it stands in the whole chat. */
export function allAssistantTurns(model: Chatting, given: Messages, limit: number): readonly Masked[] {
  if (!given.some(({ role }) => role === 'assistant')) return [];
  const messages = given.map(({ role, content }) => ({ role, content }));
  const first = (count: number, addGenerationPrompt: boolean): readonly number[] =>
    model.chat(messages.slice(0, count), { addGenerationPrompt, tokenization: 1 });
  const tokens = first(messages.length, false);
  const spans: [number, number][] = [];
  for (const [turn, { role }] of messages.entries()) {
    if (role !== 'assistant') continue;
    const start = turn === 0 ? 1 : commonLength(tokens, first(turn, true));
    if (start >= limit) break;
    spans.push([start, turn + 1 === messages.length ? tokens.length : commonLength(tokens, first(turn + 1, false))]);
  }
  return [{ tokens, spans }];
}
