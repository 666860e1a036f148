/** Answers Anthropic's Messages API with a chat completion. */
import { type ChatChunk, chunksOf, newId, refuseReceipt } from '../openai/chat-chunks.ts';
import type { EventFormat } from '../openai/event-stream.ts';
import { modelNameIn } from '../openai/requests.ts';
import type { Answer, Call } from '../types.ts';
import { Blocks } from './blocks.ts';
import { chatBodyOf, onlyFillsCache, tokenizeBodyOf } from './request.ts';

type Ask = (call: Call) => Promise<Answer>;

const ERROR_TYPES: Readonly<Record<number, string>> = {
  401: 'authentication_error',
  404: 'not_found_error',
  413: 'request_too_large',
  429: 'rate_limit_error',
};
const STOP_REASONS = new Map([
  ['length', 'max_tokens'],
  ['tool_calls', 'tool_use'],
]);

const named = (event: object): string => `event: ${Reflect.get(event, 'type')}\ndata: ${JSON.stringify(event)}\n\n`;

export const MESSAGE_EVENTS: EventFormat = {
  event: named,
  failure: named,
  end: '',
  errorOf({ status, body }) {
    const type = ERROR_TYPES[status] ?? (status >= 500 ? 'api_error' : 'invalid_request_error');
    return { type: 'error', error: { type, message: JSON.parse(body).error } };
  },
};

/** @throws BadInputError */
export async function messageAnswer(call: Call, chat: Ask): Promise<Answer> {
  refuseReceipt(call, '/v1/messages');
  const answer = await chat({ ...call, body: chatBodyOf(call.body) });
  if (answer.status !== 200) return answer;
  const events = eventsOf(modelNameIn(call.body), chunksOf(answer), onlyFillsCache(call.body));
  if (answer.events !== undefined) return { ...answer, events };
  let step = await events.next();
  while (step.done !== true) step = await events.next();
  return { ...answer, body: JSON.stringify(step.value) };
}

/** @throws BadInputError */
export async function countAnswer(call: Call, tokenize: Ask): Promise<Answer> {
  const answer = await tokenize({ ...call, body: tokenizeBodyOf(call.body) });
  if (answer.status !== 200) return answer;
  return { ...answer, body: JSON.stringify({ input_tokens: JSON.parse(answer.body).count }) };
}

/** @param isEmpty leaves out all that was generated @returns the whole message */
async function* eventsOf(
  model: string,
  chunks: AsyncIterable<ChatChunk>,
  isEmpty: boolean,
): AsyncGenerator<object, object> {
  const head = { id: newId('msg'), type: 'message', role: 'assistant', model };
  const blocks = new Blocks();
  let ending: Readonly<Record<'stop_reason' | 'stop_sequence', string | null>> = {
    stop_reason: null,
    stop_sequence: null,
  };
  let usage: object | undefined;
  for await (const chunk of chunks) {
    const isFirst = usage === undefined;
    usage = { ...usageOf(chunk), ...(isEmpty && { output_tokens: 0 }) };
    if (isFirst) yield { type: 'message_start', message: { ...head, content: [], ...ending, usage } };
    if (isEmpty) ending = { stop_reason: 'max_tokens', stop_sequence: null };
    for (const choice of isEmpty ? [] : chunk.choices) {
      const { content, reasoning_content: thought = '', tool_calls: calls = [] } = choice.delta ?? choice.message ?? {};
      yield* blocks.add('thinking', thought);
      yield* blocks.add('text', content ?? '');
      for (const { id, function: called } of calls) {
        if (id !== undefined && called.name !== undefined)
          yield* blocks.begin({ type: 'tool_use', id, name: called.name });
        yield* blocks.add('tool_use', called.arguments);
      }
      const { finish_reason: reason, stop_reason: stopText = null } = choice;
      const stopReason = stopText === null ? (STOP_REASONS.get(reason ?? '') ?? 'end_turn') : 'stop_sequence';
      ending = { stop_reason: stopReason, stop_sequence: stopText };
    }
  }
  yield* blocks.end();
  yield { type: 'message_delta', delta: ending, usage };
  yield { type: 'message_stop' };
  return { ...head, content: blocks.finished, ...ending, usage };
}

/** In this API, the cached tokens are not among the input tokens. */
function usageOf({ usage }: ChatChunk): object {
  const { prompt_tokens: prompt = 0, completion_tokens: output = 0, prompt_tokens_details: details } = usage ?? {};
  const cached = details?.cached_tokens ?? 0;
  return {
    input_tokens: prompt - cached,
    cache_read_input_tokens: cached,
    cache_creation_input_tokens: 0,
    output_tokens: output,
  };
}
