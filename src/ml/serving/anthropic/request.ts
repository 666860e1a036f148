/** Translates the body of Anthropic's `POST /v1/messages` to that of a chat. */
import { z } from 'zod';
import {
  contentOf,
  jsonObject,
  jsonSchema,
  MAX_MESSAGES,
  MAX_TOOLS,
  toolDefinition,
  toolName,
} from '../openai/chat-fields.ts';
import { generation } from '../openai/completion-request.ts';
import { arrayOf, common, objectIn, ParameterError, parsed } from '../openai/requests.ts';
import { effort, effortVariables, templateFields } from '../openai/template-fields.ts';
import { contextManagement, firstEffectiveEdit } from './context-edits.ts';

const MAX_BLOCKS = 256;

const texts = contentOf('text');
const text = z.object({ type: z.literal('text'), text: z.string() });
const thinking = z.object({ type: z.literal('thinking'), thinking: z.string() });
const toolUse = z.object({
  type: z.literal('tool_use'),
  id: z.string(),
  name: toolName,
  input: jsonObject('Expected an object'),
});
const toolResult = z.object({
  type: z.literal('tool_result'),
  tool_use_id: z.string(),
  content: texts.nullish(),
  is_error: z.boolean().nullish(),
});

const blocksOf = <T>(block: z.ZodType<T>) =>
  z.preprocess(
    (value) => (typeof value === 'string' ? [{ type: 'text', text: value }] : value),
    arrayOf(block, 0, MAX_BLOCKS),
  );

const message = z.discriminatedUnion('role', [
  z.object({
    role: z.enum(['user', 'system']),
    content: blocksOf(z.discriminatedUnion('type', [text, toolResult], 'Only text and tool_result are supported')),
  }),
  z.object({
    role: z.literal('assistant'),
    content: blocksOf(
      z.discriminatedUnion('type', [text, thinking, toolUse], 'Only text, thinking and tool_use are supported'),
    ),
  }),
]);

const tool = z.object({
  type: z.literal('custom', 'Only tools that the client runs are supported').nullish(),
  ...toolDefinition.omit({ parameters: true }).shape,
  input_schema: jsonSchema,
});
const serial = { disable_parallel_tool_use: z.boolean().optional() };
const toolChoice = z.discriminatedUnion('type', [
  z.object({ type: z.enum(['auto', 'any', 'none']), ...serial }),
  z.object({ type: z.literal('tool'), name: toolName, ...serial }),
]);

const format = z.object({ type: z.literal('json_schema'), schema: jsonSchema });

const prompt = z.object({
  ...common,
  system: texts.optional(),
  messages: arrayOf(message, 1, MAX_MESSAGES - 1),
  tools: arrayOf(tool, 0, MAX_TOOLS).default([]),
  tool_choice: toolChoice.default({ type: 'auto' }),
  thinking: z.object({ type: z.enum(['enabled', 'adaptive', 'disabled']) }).optional(),
  output_config: z
    .strictObject({
      effort: effort.nullish(),
      format: format.nullish(),
    })
    .optional(),
  // The earlier name of `output_config.format`.
  output_format: format.optional(),
  context_management: contextManagement.optional(),
  // It cannot change an answer.
  speed: z.enum(['standard', 'fast']).optional(),
  chat_template_kwargs: templateFields.shape.chat_template_kwargs,
  max_tokens: z.int().min(0).optional(),
  // Prefixes are cached without being asked.
  cache_control: z.unknown().optional(),
});

const sampling = generation.pick({
  temperature: true,
  top_p: true,
  top_k: true,
  seed: true,
  cache_salt: true,
  stream: true,
});
const request = prompt.extend({ ...sampling.shape, stop_sequences: generation.shape.stop });

/** @throws BadInputError */
export function chatBodyOf(body: string): string {
  const given = parsed(body, request);
  return JSON.stringify({
    ...promptFieldsOf(given),
    ...sampling.parse(given),
    // A chat has at least one token. See `onlyFillsCache`.
    max_tokens: given.max_tokens === 0 ? 1 : given.max_tokens,
    stop: given.stop_sequences,
    stream_options: { include_usage: true, continuous_usage_stats: true },
  });
}

/** Whether a valid request asks for no tokens. The one that its chat gets is then left out of the answer. */
export const onlyFillsCache = (body: string): boolean => objectIn(body).max_tokens === 0;

/** From `/v1/messages/count_tokens` to `/tokenize`. @throws BadInputError */
export const tokenizeBodyOf = (body: string): string => JSON.stringify(promptFieldsOf(parsed(body, prompt)));

function promptFieldsOf(given: z.output<typeof prompt>): object {
  const { model, system, messages, tools, tool_choice: choice, output_config: output, chat_template_kwargs } = given;
  const level = output?.effort ?? undefined;
  const format = output?.format ?? given.output_format;
  const turns = joined(messages);
  const edit = firstEffectiveEdit(
    given.context_management,
    turns,
    Buffer.byteLength(JSON.stringify([system, messages, tools])),
  );
  if (edit !== undefined)
    throw new ParameterError(
      'context_management',
      `The edit ${edit} could change this conversation, which is not supported. Remove it from "context_management".`,
    );
  const { type: thinking = 'adaptive' } = given.thinking ?? {};
  // Only `enabled` demands a thought. An effort alone goes to the template, so a model that does not think answers too.
  const wish = thinking === 'adaptive' && level && { ...effortVariables(level), ...chat_template_kwargs };
  return {
    model,
    messages: [...(system ? [{ role: 'system', content: system }] : []), ...turns.flatMap(chatMessagesOf)],
    tools: tools.map(({ type: _, input_schema: parameters, ...rest }) => ({
      type: 'function',
      function: { ...rest, parameters },
    })),
    tool_choice:
      choice.type === 'tool' ? { type: 'function', function: choice } : choice.type.replace('any', 'required'),
    parallel_tool_calls: choice.disable_parallel_tool_use !== true,
    response_format: format && { type: 'json_schema', json_schema: format },
    reasoning_effort: { enabled: level ?? 'medium', adaptive: undefined, disabled: 'none' }[thinking],
    chat_template_kwargs: wish || chat_template_kwargs,
    ...(messages.at(-1)?.role === 'assistant' && { continue_final_message: true }),
  };
}

type Message = z.output<typeof message>;

interface Turn {
  readonly role: Message['role'];
  readonly content: Message['content'][number][];
}

/** In this API, messages of one role in a row are one turn. Some templates refuse them otherwise. */
function joined(messages: readonly Message[]): readonly Turn[] {
  const turns: Turn[] = [];
  for (const { role, content } of messages) {
    const last = turns.at(-1);
    if (last?.role === role) last.content.push(...content);
    else turns.push({ role, content: [...content] });
  }
  return turns;
}

/** In a chat, each result of a tool is a message of its own. */
function chatMessagesOf({ role, content: blocks }: Turn): readonly object[] {
  const content = blocks.flatMap((block) => (block.type === 'text' ? block.text : [])).join('\n');
  if (role === 'assistant') {
    const thoughts = blocks.flatMap((block) => (block.type === 'thinking' ? block.thinking : []));
    const calls = blocks
      .filter((block) => block.type === 'tool_use')
      .map(({ id, name, input }) => ({ id, function: { name, arguments: JSON.stringify(input) } }));
    return [{ role, content, reasoning_content: thoughts.join('\n'), tool_calls: calls }];
  }
  const results = blocks
    .filter((block) => block.type === 'tool_result')
    .map((result) => ({
      role: 'tool',
      tool_call_id: result.tool_use_id,
      content: `${result.is_error ? 'Error: ' : ''}${result.content ?? ''}`,
    }));
  return results.length > 0 && content === '' ? results : [...results, { role, content }];
}
