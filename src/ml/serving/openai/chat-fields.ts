import { z } from 'zod';
import { deepEqual, defined, isRecord } from '../../../lib/base/index.ts';
import { arrayOf, listOf } from './requests.ts';

/** The messages, tools and formats of a chat request. */

export const MAX_MESSAGES = 1024;
const MAX_PARTS = 64;
/** As OpenAI's. */
export const MAX_TOOLS = 128;
/** Copying a value to the worker takes stack for each level. The worker checks the other limits of a schema. */
const MAX_DEPTH = 128;

const isWithin = (depth: number, value: unknown): boolean =>
  typeof value !== 'object' ||
  value === null ||
  (depth > 0 && Object.values(value).every((part) => isWithin(depth - 1, part)));

/** Clients write `null` for fields that they have not set. */
const optional = <T>(schema: z.ZodType<T>) => schema.nullish().transform((value) => value ?? undefined);

export const jsonObject = (otherwise: string) =>
  z
    .custom<Readonly<Record<string, unknown>>>(isRecord, otherwise)
    .refine((schema) => isWithin(MAX_DEPTH, schema), `It is nested more than ${MAX_DEPTH} levels deep. Flatten it`);
export const jsonSchema = jsonObject('Expected a JSON schema');

export const functionType = z.literal('function', 'Only tools of the type function are supported');
export const toolName = z.string().regex(/^[\w-]{1,64}$/, 'Use 1 to 64 letters, digits, underscores and hyphens');
export const toolDefinition = z.object({
  name: toolName,
  description: optional(z.string()),
  parameters: optional(jsonSchema),
  strict: optional(z.boolean()),
});

export const tools = arrayOf(
  z.object({ type: functionType, function: toolDefinition }).transform((tool) => defined(tool.function)),
  0,
  MAX_TOOLS,
).refine((all) => new Set(all.map(({ name }) => name)).size === all.length, 'Give each tool another name');

/** @param named the choice of one function */
export const toolChoiceOf = <T>(named: z.ZodType<T>) =>
  z.union([z.enum(['auto', 'none', 'required']), named], 'Use auto, none, required or one function').default('auto');

export const toolChoice = toolChoiceOf(
  z.object({ type: functionType, function: z.object({ name: toolName }) }).transform((choice) => choice.function),
);

export const responseFormat = z
  .discriminatedUnion('type', [
    z.object({ type: z.literal('text') }),
    // llama.cpp takes a schema here.
    z.object({ type: z.literal('json_object'), schema: optional(jsonSchema) }),
    z.object({ type: z.literal('json_schema'), json_schema: z.object({ schema: jsonSchema }) }),
  ])
  .transform((format) => {
    if (format.type === 'text') return undefined;
    return format.type === 'json_schema' ? format.json_schema : { schema: format.schema ?? { type: 'object' } };
  });

/** A text, or a list of parts that have one of these types. */
export function contentOf(...types: readonly string[]) {
  const part = z.preprocess(
    (value) => (typeof value === 'string' ? { type: types[0], text: value } : value),
    z.object(
      { type: z.literal(types, `Only parts of the type ${types.join(' or ')} are supported`), text: z.string() },
      'Expected a text, or a list of parts',
    ),
  );
  return listOf(part, 0, MAX_PARTS).transform((parts) => parts.map(({ text }) => text).join('\n'));
}

const toolCall = z
  .object({
    id: z.string(),
    type: functionType.optional(),
    function: z.object({ name: toolName, arguments: z.string() }),
  })
  .transform((call) => ({ id: call.id, ...call.function }));

const content = contentOf('text');
/** Some providers put objects under these names, which no template reads. */
const thought = z.string().optional().catch(undefined);
const absent = (why: string) => z.custom((value) => value === null || deepEqual(value, []), why).optional();
const plain = z.object({
  content,
  tool_calls: absent('Only the assistant calls tools'),
  function_call: absent('Use tool_calls'),
});

const message = z
  .discriminatedUnion('role', [
    plain.extend({ role: z.enum(['system', 'developer', 'user']) }),
    plain.extend({ role: z.literal('tool'), tool_call_id: z.string() }),
    plain.extend({
      role: z.literal('assistant'),
      content: optional(content),
      reasoning_content: thought,
      reasoning: thought,
      tool_calls: optional(arrayOf(toolCall, 0, MAX_TOOLS)),
    }),
  ])
  .transform((given) =>
    defined({
      role: given.role === 'developer' ? 'system' : given.role,
      content: given.content ?? '',
      reasoning: (given.role === 'assistant' && (given.reasoning_content || given.reasoning)) || undefined,
      toolCalls: given.role === 'assistant' && given.tool_calls?.length !== 0 ? given.tool_calls : undefined,
      toolCallId: given.role === 'tool' ? given.tool_call_id : undefined,
    }),
  );

export const messages = arrayOf(message, 1, MAX_MESSAGES);
