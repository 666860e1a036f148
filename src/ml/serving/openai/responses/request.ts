import { z } from 'zod';
import { isRecord } from '../../../../lib/base/index.ts';
import {
  contentOf,
  functionType,
  jsonSchema,
  MAX_MESSAGES,
  MAX_TOOLS,
  toolChoiceOf,
  toolDefinition,
  toolName,
} from '../chat-fields.ts';
import { alternatives, generation } from '../completion-request.ts';
import { arrayOf, parsed } from '../requests.ts';
import { effort, templateFields } from '../template-fields.ts';
import { referredItem } from './references.ts';

const LOGPROBS = 'message.output_text.logprobs';

const content = contentOf('input_text', 'output_text');
const thought = contentOf('reasoning_text', 'summary_text').nullish();
const item = z.preprocess(
  (value) => {
    if (!isRecord(value)) return value;
    return value.type === 'item_reference' ? referredItem(value.id) : { ...value, type: value.type ?? 'message' };
  },
  z.discriminatedUnion(
    'type',
    [
      z.object({ type: z.literal('message'), role: z.enum(['system', 'developer', 'user', 'assistant']), content }),
      z.object({ type: z.literal('function_call'), call_id: z.string(), name: toolName, arguments: z.string() }),
      z.object({ type: z.literal('function_call_output'), call_id: z.string(), output: content }),
      z.object({ type: z.literal('reasoning'), content: thought, summary: thought }),
    ],
    'Send whole items of the types message, reasoning, function_call and function_call_output',
  ),
);

const format = z.discriminatedUnion('type', [
  z.object({ type: z.enum(['text', 'json_object']) }),
  z.object({
    type: z.literal('json_schema'),
    name: z.string().optional(),
    strict: z.boolean().nullish(),
    schema: jsonSchema,
  }),
]);

const stored = z.never('Responses are not stored. Send the whole conversation in "input"').optional();

const request = generation.extend({
  input: z.preprocess(
    (value) => (typeof value === 'string' ? [{ role: 'user', content: value }] : value),
    // The instructions are a message too.
    arrayOf(item, 1, MAX_MESSAGES - 1),
  ),
  reasoning: z.object({ effort: effort.nullish() }).optional(),
  chat_template_kwargs: templateFields.shape.chat_template_kwargs,
  instructions: z.string().optional(),
  max_output_tokens: z.int().min(1).optional(),
  tools: arrayOf(z.object({ type: functionType, ...toolDefinition.shape }), 0, MAX_TOOLS).default([]),
  tool_choice: toolChoiceOf(z.object({ type: functionType, name: toolName })),
  parallel_tool_calls: z.boolean().default(true),
  text: z.object({ format: format.nullish(), verbosity: z.literal('medium').nullish() }).optional(),
  // The other values ask for parts of items that are never written here.
  include: arrayOf(z.string(), 0, 16).default([]),
  top_logprobs: alternatives.default(0),
  metadata: z
    .custom((value) => isRecord(value) && Object.values(value).every((one) => typeof one === 'string'), 'Use texts')
    .default({}),
  // Routing reads it.
  prompt_cache_key: z.string().optional(),
  previous_response_id: stored,
  conversation: stored,
});

export interface ResponseRequest {
  /** The body of the chat request that asks the same. */
  readonly chat: string;
  /** The parameters that a response repeats. */
  readonly settings: object;
}

/** Reads the body of `POST /v1/responses`. @throws BadInputError */
export function responseRequestIn(body: string): ResponseRequest {
  const { input, instructions, max_output_tokens, tools, tool_choice, text, include, metadata, reasoning, ...shared } =
    parsed(body, request);
  const format = text?.format ?? { type: 'text' };
  const chat = {
    ...shared,
    messages: [...(instructions ? [{ role: 'system', content: instructions }] : []), ...messagesOf(input)],
    reasoning_effort: reasoning?.effort,
    max_completion_tokens: max_output_tokens,
    tools: tools.map(({ type, ...definition }) => ({ type, function: definition })),
    tool_choice: typeof tool_choice === 'string' ? tool_choice : { type: 'function', function: tool_choice },
    response_format: format.type === 'json_schema' ? { type: format.type, json_schema: format } : format,
    logprobs: include.includes(LOGPROBS) || shared.top_logprobs > 0,
    stream_options: { include_usage: true },
  };
  const { model, temperature, top_p = 1, top_logprobs, parallel_tool_calls } = shared;
  const settings = {
    model,
    instructions: instructions ?? null,
    max_output_tokens: max_output_tokens ?? null,
    temperature,
    top_p,
    top_logprobs,
    tools,
    tool_choice,
    parallel_tool_calls,
    text: { format },
    metadata,
    previous_response_id: null,
    store: false,
    truncation: 'disabled',
  };
  return { chat: JSON.stringify(chat), settings };
}

interface Message {
  readonly role: string;
  readonly content?: string;
  readonly reasoning_content?: string;
  readonly tool_call_id?: string;
  readonly tool_calls?: object[];
}

/** In a chat, calls belong to the assistant's message before them, and a thought to the one after it. */
function messagesOf(items: readonly z.output<typeof item>[]): readonly Message[] {
  const messages: Message[] = [];
  for (const one of items) {
    const last = messages.at(-1);
    const isAfterThought = last?.reasoning_content !== undefined && last.content === undefined;
    if (one.type === 'reasoning')
      messages.push({ role: 'assistant', reasoning_content: one.content || one.summary || '', tool_calls: [] });
    else if (one.type === 'message' && one.role === 'assistant' && isAfterThought)
      messages.splice(-1, 1, { ...last, content: one.content });
    else if (one.type === 'message') messages.push({ role: one.role, content: one.content, tool_calls: [] });
    else if (one.type === 'function_call_output')
      messages.push({ role: 'tool', content: one.output, tool_call_id: one.call_id });
    else {
      if (messages.at(-1)?.role !== 'assistant') messages.push({ role: 'assistant', tool_calls: [] });
      messages.at(-1)?.tool_calls?.push({ id: one.call_id, function: { name: one.name, arguments: one.arguments } });
    }
  }
  return messages;
}
