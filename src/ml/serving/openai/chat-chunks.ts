/** For the APIs that are translated to a chat, so that versions, routing and forwarding know only one kind. */
import { randomUUID } from 'node:crypto';
import { z } from 'zod';
import { BadInputError } from '../../data/index.ts';
import { InferenceUnavailableError } from '../../inference/index.ts';
import type { Answer, Call } from '../types.ts';

export const newId = (prefix: string): string => `${prefix}_${randomUUID().replaceAll('-', '')}`;

const toolCall = z.object({
  id: z.string().optional(),
  function: z.object({ name: z.string().optional(), arguments: z.string() }),
});
const message = z.object({
  content: z.string().nullish(),
  reasoning_content: z.string().optional(),
  tool_calls: z.array(toolCall).optional(),
});

const chunk = z.object({
  choices: z.array(
    z.object({
      message: message.optional(),
      delta: message.optional(),
      logprobs: z.object({ content: z.array(z.unknown()) }).nullish(),
      finish_reason: z.string().nullish(),
      stop_reason: z.string().optional(),
    }),
  ),
  usage: z
    .object({
      prompt_tokens: z.int(),
      completion_tokens: z.int(),
      prompt_tokens_details: z.object({ cached_tokens: z.int() }).optional(),
      completion_tokens_details: z.object({ reasoning_tokens: z.int() }).optional(),
    })
    .nullish(),
});

/** A chat completion, or a chunk of one. */
export type ChatChunk = z.output<typeof chunk>;

/** A whole answer is one chunk. It may come from a neighbour. @throws InferenceUnavailableError */
export async function* chunksOf({ events, body }: Answer): AsyncIterable<ChatChunk> {
  for await (const unchecked of events ?? [JSON.parse(body)]) {
    const { data } = chunk.safeParse(unchecked);
    if (data === undefined) throw new InferenceUnavailableError('A neighbour gave a malformed answer. Try again.');
    yield data;
  }
}

/** A receipt would cover the chat, which the client has neither sent nor got. @throws BadInputError */
export function refuseReceipt({ needsReceipt }: Call, path: string): void {
  if (needsReceipt === true)
    throw new BadInputError(`This answer needs a receipt, and ${path} gives none. Use POST /v1/chat/completions.`);
}
