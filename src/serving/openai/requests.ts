import { z } from 'zod';
import { deepEqual, errorMessage, isRecord } from '../../base/index.ts';
import { BadInputError } from '../../data/index.ts';
import type { CompletionRequest } from '../../inference/index.ts';

/** The bodies of requests to OpenAI's API. */

/** As OpenAI's. */
export const MAX_INPUTS = 2048;
const MAX_MESSAGES = 1024;
const MAX_PROMPT_TOKENS = 1024 * 1024;
/** OpenAI's default for /v1/completions. */
const COMPLETION_TOKENS = 16;

/** A request is refused because of one of its parameters. */
export class ParameterError extends BadInputError {
  readonly param: string;

  constructor(param: string, message: string) {
    super(message);
    this.param = param;
  }
}

/** Parameters that are not implemented, with the values that ask for nothing. `null` never does. */
const NEUTRAL = new Map<string, readonly unknown[]>([
  ['n', [1]],
  ['best_of', [1]],
  ['echo', [false]],
  ['suffix', ['']],
  ['logprobs', [false]],
  ['top_logprobs', [0]],
  ['logit_bias', [{}]],
  ['tools', [[]]],
  ['tool_choice', ['none', 'auto']],
  ['parallel_tool_calls', [false, true]],
  ['functions', [[]]],
  ['function_call', ['none', 'auto']],
  ['response_format', [{ type: 'text' }]],
  ['modalities', [['text']]],
  ['store', [false]],
  ['metadata', [{}]],
  ['service_tier', ['auto', 'default']],
  ['repetition_penalty', [1]],
  ['min_p', [0]],
]);

/** `user` only names the end user to the provider. */
const common = { model: z.string(), user: z.string().optional() };

/** One value or a list of them. The length is checked first: a long list of wrong values would give as many errors. */
const listOf = <T>(item: z.ZodType<T>, min: number, max: number) =>
  z.preprocess(
    (value) => (Array.isArray(value) ? value : [value]),
    z.array(z.unknown()).min(min).max(max).pipe(z.array(item)),
  );

const embeddings = z.object({
  ...common,
  input: listOf(z.string('Send texts, since token ids of another tokenizer mean nothing to this model'), 1, MAX_INPUTS),
  encoding_format: z.enum(['float', 'base64']).default('float'),
  dimensions: z.int().optional(),
});
export type EmbeddingsRequest = z.output<typeof embeddings>;

const penalty = z.number().min(-2).max(2).optional();
const sampling = z.object({
  ...common,
  max_tokens: z.int().min(1).optional(),
  max_completion_tokens: z.int().min(1).optional(),
  temperature: z.number().min(0).max(2).default(1),
  top_p: z.number().min(0).max(1).optional(),
  top_k: z.int().min(-1).optional(),
  frequency_penalty: penalty,
  presence_penalty: penalty,
  seed: z.number().refine(Number.isInteger, 'Expected an integer').optional(),
  stop: listOf(z.string().min(1).max(256), 0, 16).optional(),
  stream: z.boolean().default(false),
  stream_options: z.object({ include_usage: z.boolean().nullish() }).optional(),
});

const isTokens = (value: unknown): value is number[] =>
  Array.isArray(value) && value.length <= MAX_PROMPT_TOKENS && value.every((id) => Number.isInteger(id) && id >= 0);
const prompt = z.preprocess(
  (value) => (Array.isArray(value) && value.length === 1 && !isTokens(value) ? value[0] : value),
  z.custom<string | number[]>(
    (value) => typeof value === 'string' || isTokens(value),
    'Send one text, or one list of token ids',
  ),
);

const part = z.preprocess(
  (value) => (typeof value === 'string' ? { type: 'text', text: value } : value),
  z.object(
    { type: z.literal('text', 'Only parts of the type text are supported'), text: z.string() },
    'Expected a text, or a list of parts',
  ),
);
const noCalls = z.custom((value) => value === null || deepEqual(value, []), 'Tools are not supported').optional();
const message = z.object({
  role: z
    .enum(['system', 'developer', 'user', 'assistant'])
    .transform((role) => (role === 'developer' ? 'system' : role)),
  tool_calls: noCalls,
  function_call: noCalls,
  content: listOf(part, 1, 64).transform((parts) => parts.map(({ text }) => text).join('\n')),
});

const completion = sampling.extend({ prompt });
const chat = sampling.extend({ messages: z.array(z.unknown()).min(1).max(MAX_MESSAGES).pipe(z.array(message)) });

/** A request for a completion, and how it is answered. */
export interface CompletionCall extends CompletionRequest {
  readonly isStreamed: boolean;
  readonly includesUsage: boolean;
}

/** The name in the field `model`. @throws BadInputError */
export function modelNameIn(body: string): string {
  const { model } = objectIn(body);
  if (typeof model === 'string') return model;
  throw new ParameterError('model', 'Set "model" to the name of a Model. GET /v1/models lists them.');
}

/** @throws BadInputError */
export const embeddingsRequestIn = (body: string): EmbeddingsRequest => parsed(body, embeddings);

/** @param seed is used if the request has none @throws BadInputError */
export function completionCallIn(body: string, verb: 'completions' | 'chat', seed: number): CompletionCall {
  const given = verb === 'chat' ? parsed(body, chat) : parsed(body, completion);
  return {
    prompt:
      'messages' in given
        ? { messages: given.messages.map(({ role, content }) => ({ role, content })) }
        : typeof given.prompt === 'string'
          ? { text: given.prompt }
          : { tokens: given.prompt },
    sampling: {
      maxTokens: given.max_completion_tokens ?? given.max_tokens ?? (verb === 'chat' ? undefined : COMPLETION_TOKENS),
      temperature: given.temperature,
      topP: given.top_p,
      // Other servers take 0 or -1 for all tokens.
      topK: (given.top_k ?? 0) > 0 ? given.top_k : undefined,
      frequencyPenalty: given.frequency_penalty,
      presencePenalty: given.presence_penalty,
      seed: (given.seed ?? seed) >>> 0,
      stop: given.stop,
    },
    isStreamed: given.stream,
    includesUsage: given.stream_options?.include_usage === true,
  };
}

function parsed<Schema extends z.ZodObject>(body: string, schema: Schema): z.output<Schema> {
  const given = Object.entries(objectIn(body)).filter(([, value]) => value !== null);
  for (const [name, value] of given) {
    const neutral = NEUTRAL.get(name) ?? [];
    if (Object.hasOwn(schema.shape, name) || neutral.some((one) => deepEqual(one, value))) continue;
    const param = name.slice(0, 80);
    const instead = neutral.length === 0 ? '' : `, or set it to ${JSON.stringify(neutral[0])}`;
    throw new ParameterError(param, `The parameter "${param}" is not supported. Remove it${instead}.`);
  }
  const result = schema.safeParse(Object.fromEntries(given));
  if (result.success) return result.data;
  const { path = [], message: why = '' } = result.error.issues[0] ?? {};
  const [param = ''] = path.map(String);
  if (!given.some(([name]) => name === param)) throw new ParameterError(param, `The parameter "${param}" is required.`);
  throw new ParameterError(param, `"${path.join('.')}" is not valid. ${why}.`);
}

/** @throws BadInputError */
export function objectIn(body: string): Readonly<Record<string, unknown>> {
  let value: unknown;
  try {
    value = JSON.parse(body.startsWith('\uFEFF') ? body.slice(1) : body);
  } catch (error) {
    throw new BadInputError(`The body is not valid JSON (${errorMessage(error)}).`);
  }
  if (isRecord(value)) return value;
  throw new BadInputError('The body must be a JSON object.');
}
