import { z } from 'zod';
import { deepEqual, errorMessage, isRecord } from '../../../lib/base/index.ts';
import { BadInputError } from '../../data/index.ts';

/** The bodies of requests to OpenAI's API. */

/** As OpenAI's. */
export const MAX_INPUTS = 2048;

/** A request is refused because of one of its parameters. */
export class ParameterError extends BadInputError {
  readonly param: string;

  constructor(param: string, message: string) {
    super(message);
    this.param = param;
  }
}

/** Parameters that cannot change an answer: they are for OpenAI's logs, bills and speed, or for its built-in tools. */
const IGNORED = new Set([
  'user',
  'safety_identifier',
  'metadata',
  'store',
  'service_tier',
  'prediction',
  'prompt_cache_key',
  'prompt_cache_options',
  'prompt_cache_retention',
  'max_tool_calls',
]);

/** Parameters that some or all routes lack, with the values that ask for nothing. `null` never does. */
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
  ['verbosity', ['medium']],
  ['reasoning', [{}]],
  ['background', [false]],
  ['truncation', ['disabled']],
  ['repetition_penalty', [1]],
  ['min_p', [0]],
]);

export const common = { model: z.string() };

/** The length is checked first: a long list of wrong values would give as many errors. */
export const arrayOf = <T>(item: z.ZodType<T>, min: number, max: number) =>
  z.array(z.unknown()).min(min).max(max).pipe(z.array(item));

/** One value or a list of them. */
export const listOf = <T>(item: z.ZodType<T>, min: number, max: number) =>
  z.preprocess((value) => (Array.isArray(value) ? value : [value]), arrayOf(item, min, max));

const ONLY_TEXTS =
  'Send texts, since token ids of another tokenizer mean nothing to this model. In LangChain, set check_embedding_ctx_length=False';

const embeddings = z.object({
  ...common,
  input: listOf(z.string(ONLY_TEXTS), 1, MAX_INPUTS),
  encoding_format: z.enum(['float', 'base64']).default('float'),
  dimensions: z.int().min(1).optional(),
});
export type EmbeddingsRequest = z.output<typeof embeddings>;

/** The name in the field `model`. @throws BadInputError */
export function modelNameIn(body: string): string {
  const { model } = objectIn(body);
  if (typeof model === 'string') return model;
  throw new ParameterError('model', 'Set "model" to the name of a Model. GET /v1/models lists them.');
}

/** @throws BadInputError */
export const embeddingsRequestIn = (body: string): EmbeddingsRequest => parsed(body, embeddings);

/** Reads a body. A parameter that is null counts as absent. @throws BadInputError */
export function parsed<Schema extends z.ZodObject>(body: string, schema: Schema): z.output<Schema> {
  const given = Object.entries(objectIn(body)).filter(([, value]) => value !== null);
  for (const [name, value] of given) {
    const neutral = NEUTRAL.get(name) ?? [];
    if (Object.hasOwn(schema.shape, name) || IGNORED.has(name) || neutral.some((one) => deepEqual(one, value)))
      continue;
    const param = name.slice(0, 80);
    const instead = neutral.length === 0 ? '' : `, or set it to ${JSON.stringify(neutral[0])}`;
    throw new ParameterError(param, `The parameter "${param}" is not supported. Remove it${instead}.`);
  }
  const result = schema.safeParse(Object.fromEntries(given));
  if (result.success) return result.data;
  const { path = [], message: why = '' } = result.error.issues[0] ?? {};
  const [param = ''] = path.map(String);
  if (!given.some(([name]) => name === param)) throw new ParameterError(param, `The parameter "${param}" is required.`);
  throw new ParameterError(param, `"${path.join('.').slice(0, 80)}" is not valid. ${why}.`);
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
