import type { Clock } from '../../../../lib/base/index.ts';
import type { Answer, Call } from '../../types.ts';
import { type ChatChunk, chunksOf, newId, refuseReceipt } from '../chat-chunks.ts';
import { errorOf } from '../errors.ts';
import type { EventFormat } from '../event-stream.ts';
import { objectIn } from '../requests.ts';
import { Output, type Status } from './output.ts';
import { responseRequestIn } from './request.ts';

const usageOf = (usage: NonNullable<ChatChunk['usage']>): object => ({
  input_tokens: usage.prompt_tokens,
  input_tokens_details: { cached_tokens: usage.prompt_tokens_details?.cached_tokens ?? 0, cache_write_tokens: 0 },
  output_tokens: usage.completion_tokens,
  output_tokens_details: usage.completion_tokens_details ?? { reasoning_tokens: 0 },
  total_tokens: usage.prompt_tokens + usage.completion_tokens,
});

const named = (event: { readonly type?: string }, index: number): string =>
  `event: ${event.type}\ndata: ${JSON.stringify({ ...event, sequence_number: index })}\n\n`;

export const RESPONSE_EVENTS: EventFormat = {
  event: named,
  // The reference has the fields at the top, but OpenAI's clients throw only if they find `error`.
  failure: (failure, index) => named({ ...failure.error, ...failure, type: 'error' }, index),
  end: '',
  errorOf,
};

/**
 * Answers `POST /v1/responses` with a chat completion.
 * @param getsReferences whether the client will send the ids of items in their place
 * @throws BadInputError
 */
export async function responseAnswer(
  call: Call,
  chat: (call: Call) => Promise<Answer>,
  clock: Clock,
  getsReferences = false,
): Promise<Answer> {
  refuseReceipt(call, '/v1/responses');
  const { chat: body, settings } = responseRequestIn(call.body);
  const head = { id: newId('resp'), object: 'response', created_at: Math.floor(clock.now() / 1000), ...settings };
  const answer = await chat({ ...call, body });
  if (answer.status !== 200) return answer;
  if (answer.events !== undefined) return { ...answer, events: eventsOf(head, chunksOf(answer), new Output()) };
  const output = new Output(getsReferences && objectIn(call.body).store !== false);
  let response: object | undefined;
  for await (const event of eventsOf(head, chunksOf(answer), output)) response = event.response;
  return { ...answer, body: JSON.stringify(response) };
}

/** The last event has the whole response. */
async function* eventsOf(
  head: object,
  chunks: AsyncIterable<ChatChunk>,
  output: Output,
): AsyncIterable<{ readonly type?: string; readonly response?: object }> {
  let usage: object | null = null;
  let ending: Status = 'completed';
  const responseOf = (status: Status): object => ({
    ...head,
    status,
    error: null,
    incomplete_details: status === 'incomplete' ? { reason: 'max_output_tokens' } : null,
    output: output.items,
    usage,
  });
  yield { type: 'response.created', response: responseOf('in_progress') };
  yield { type: 'response.in_progress', response: responseOf('in_progress') };
  for await (const data of chunks) {
    if (data.usage) usage = usageOf(data.usage);
    for (const choice of data.choices) {
      yield* changesOf(choice, output);
      if (choice.finish_reason === 'length') ending = 'incomplete';
    }
  }
  yield* output.end(ending);
  yield { type: `response.${ending}`, response: responseOf(ending) };
}

function* changesOf(choice: ChatChunk['choices'][number], output: Output): Iterable<object> {
  const { content, reasoning_content: thought = '', tool_calls: calls = [] } = choice.delta ?? choice.message ?? {};
  yield* output.addThought(thought);
  yield* output.addText(content ?? '', choice.logprobs?.content ?? []);
  for (const { id, function: called } of calls) {
    if (id !== undefined && called.name !== undefined) yield* output.beginCall(id, called.name);
    yield* output.addArguments(called.arguments);
  }
}
