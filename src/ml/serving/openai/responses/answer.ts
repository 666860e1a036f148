import { z } from 'zod';
import type { Clock } from '../../../../lib/base/index.ts';
import { BadInputError } from '../../../data/index.ts';
import { InferenceUnavailableError } from '../../../inference/index.ts';
import type { Answer, Call } from '../../types.ts';
import type { EventFormat } from '../event-stream.ts';
import { newId, Output, type Status } from './output.ts';
import { responseRequestIn } from './request.ts';

const message = z.object({
  content: z.string().nullish(),
  tool_calls: z
    .array(
      z.object({
        id: z.string().optional(),
        function: z.object({ name: z.string().optional(), arguments: z.string() }),
      }),
    )
    .optional(),
});

/** A chat completion, or a chunk of one. It may come from a neighbour. */
const chunk = z.object({
  choices: z.array(
    z.object({
      message: message.optional(),
      delta: message.optional(),
      logprobs: z.object({ content: z.array(z.unknown()) }).nullish(),
      finish_reason: z.string().nullish(),
    }),
  ),
  usage: z
    .object({
      prompt_tokens: z.int(),
      completion_tokens: z.int(),
      prompt_tokens_details: z.object({ cached_tokens: z.int() }).optional(),
    })
    .transform((usage) => ({
      input_tokens: usage.prompt_tokens,
      input_tokens_details: { cached_tokens: usage.prompt_tokens_details?.cached_tokens ?? 0, cache_write_tokens: 0 },
      output_tokens: usage.completion_tokens,
      output_tokens_details: { reasoning_tokens: 0 },
      total_tokens: usage.prompt_tokens + usage.completion_tokens,
    }))
    .nullish(),
});

const named = (event: { readonly type?: string }, index: number): string =>
  `event: ${event.type}\ndata: ${JSON.stringify({ ...event, sequence_number: index })}\n\n`;

export const RESPONSE_EVENTS: EventFormat = {
  event: named,
  // The reference has the fields at the top, but OpenAI's clients throw only if they find `error`.
  failure: (failure, index) => named({ ...failure.error, ...failure, type: 'error' }, index),
  end: '',
};

/**
 * Answers `POST /v1/responses` with a chat completion, so that versions, routing and forwarding know only one kind of chat.
 * @throws BadInputError
 */
export async function responseAnswer(call: Call, chat: (call: Call) => Promise<Answer>, clock: Clock): Promise<Answer> {
  if (call.needsReceipt === true)
    throw new BadInputError(
      'This answer needs a receipt, and /v1/responses gives none. Use POST /v1/chat/completions.',
    );
  const { chat: body, settings } = responseRequestIn(call.body);
  const head = { id: newId('resp'), object: 'response', created_at: Math.floor(clock.now() / 1000), ...settings };
  const answer = await chat({ ...call, body });
  if (answer.status !== 200) return answer;
  if (answer.events !== undefined) return { ...answer, events: eventsOf(head, answer.events) };
  let response: object | undefined;
  for await (const event of eventsOf(head, [JSON.parse(answer.body)])) response = event.response;
  return { ...answer, body: JSON.stringify(response) };
}

/** The last event has the whole response. */
async function* eventsOf(
  head: object,
  chunks: NonNullable<Answer['events']>,
): AsyncIterable<{ readonly type?: string; readonly response?: object }> {
  const output = new Output();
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
  for await (const unchecked of chunks) {
    const { data } = chunk.safeParse(unchecked);
    if (data === undefined) throw new InferenceUnavailableError('A neighbour gave a malformed answer. Try again.');
    usage = data.usage ?? usage;
    for (const choice of data.choices) {
      yield* changesOf(choice, output);
      if (choice.finish_reason === 'length') ending = 'incomplete';
    }
  }
  yield* output.end(ending);
  yield { type: `response.${ending}`, response: responseOf(ending) };
}

function* changesOf(choice: z.output<typeof chunk>['choices'][number], output: Output): Iterable<object> {
  const { content, tool_calls: calls = [] } = choice.delta ?? choice.message ?? {};
  yield* output.addText(content ?? '', choice.logprobs?.content ?? []);
  for (const { id, function: called } of calls) {
    if (id !== undefined && called.name !== undefined) yield* output.beginCall(id, called.name);
    yield* output.addArguments(called.arguments);
  }
}
