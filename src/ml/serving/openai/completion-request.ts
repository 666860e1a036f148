import { z } from 'zod';
import { isRecord } from '../../../lib/base/index.ts';
import type { CompletionRequest, PromptRequest } from '../../inference/index.ts';
import { messages, responseFormat, toolChoice, tools } from './chat-fields.ts';
import { arrayOf, common, listOf, ParameterError, parsed } from './requests.ts';
import { templateFields, templateSettingsOf } from './template-fields.ts';

/** The bodies of `POST /v1/completions` and `/v1/chat/completions`. */

const MAX_PROMPT_TOKENS = 1024 * 1024;
/** Over all prompts of a request. */
const MAX_CHOICES = 128;
const MAX_BIASES = 1024;
/** OpenAI's default for /v1/completions. */
const COMPLETION_TOKENS = 16;

const penalty = z.number().min(-2).max(2).optional();
export const alternatives = z.int().min(0).max(20);
const logitBias = z
  .custom((value) => isRecord(value) && Object.keys(value).length <= MAX_BIASES, `Map up to ${MAX_BIASES} token ids`)
  .pipe(z.record(z.string().regex(/^\d{1,9}$/), z.number().min(-100).max(100), 'Keys must be token ids'));

/** The parameters that all routes for generation share. */
export const generation = z.object({
  ...common,
  temperature: z.number().min(0).max(2).default(1),
  top_p: z.number().min(0).max(1).optional(),
  top_k: z.int().min(-1).optional(),
  min_p: z.number().min(0).max(1).optional(),
  frequency_penalty: penalty,
  presence_penalty: penalty,
  repetition_penalty: z.number().min(0.01).max(100).optional(),
  logit_bias: logitBias.optional(),
  seed: z.number().refine(Number.isInteger, 'Expected an integer').optional(),
  stop: listOf(z.string().min(1).max(256), 0, 16).optional(),
  cache_salt: z.string().min(1).max(1024).optional(),
  stream: z.boolean().default(false),
  stream_options: z
    .object({ include_usage: z.boolean().nullish(), continuous_usage_stats: z.boolean().nullish() })
    .optional(),
});

const choices = generation.extend({
  n: z.int().min(1).max(MAX_CHOICES).default(1),
  max_tokens: z.int().min(1).optional(),
  max_completion_tokens: z.int().min(1).optional(),
  response_format: responseFormat.optional(),
  ignore_eos: z.boolean().optional(),
  min_tokens: z.int().min(0).optional(),
});

export const isTokens = (value: unknown): value is number[] =>
  Array.isArray(value) && value.length <= MAX_PROMPT_TOKENS && value.every((id) => Number.isInteger(id) && id >= 0);
const prompt = z
  .custom<string | number[]>((value) => typeof value === 'string' || isTokens(value), 'Send a text, or token ids')
  .transform((value) => (typeof value === 'string' ? { text: value } : { tokens: value }));

const completion = choices.extend({
  prompt: z.preprocess(
    (value) => (Array.isArray(value) && !isTokens(value) ? value : [value]),
    arrayOf(prompt, 1, MAX_CHOICES),
  ),
  // With `echo`, 0 only scores the prompt.
  max_tokens: z.int().min(0).optional(),
  echo: z.boolean().default(false),
  logprobs: z.preprocess((value) => (value === false ? undefined : value), alternatives.optional()).optional(),
});

/** All that decides the prompt of a chat. */
export const chatPrompt = templateFields.extend({
  messages,
  response_format: responseFormat.optional(),
  tools: tools.default([]),
  tool_choice: toolChoice,
  parallel_tool_calls: z.boolean().default(true),
});

const chat = choices.extend({
  ...chatPrompt.shape,
  logprobs: z.boolean().default(false),
  top_logprobs: alternatives.default(0),
});

/** A request for completions, and how it is answered. */
export interface CompletionCall {
  /** One for each choice: `n` for the first prompt, then `n` for the next. */
  readonly requests: readonly CompletionRequest[];
  readonly n: number;
  readonly isStreamed: boolean;
  readonly includesUsage: boolean;
  /** Whether each chunk has the usage so far. */
  readonly repeatsUsage: boolean;
  readonly includesLogprobs: boolean;
}

/** What depends on the route. */
interface Asked extends Pick<CompletionRequest, 'tools' | 'template' | 'echo'> {
  readonly given: z.output<typeof choices>;
  readonly prompts: readonly CompletionRequest['prompt'][];
  readonly sampling: Pick<CompletionRequest['sampling'], 'maxTokens' | 'logprobs' | 'scoresPrompt'>;
}

/** @param seed is used if the request has none @throws BadInputError */
export function completionCallIn(body: string, verb: 'completions' | 'chat', seed: number): CompletionCall {
  const { given, prompts, sampling, ...fields } = verb === 'chat' ? chatIn(body) : completionIn(body);
  const { n } = given;
  if (n * prompts.length > MAX_CHOICES)
    throw new ParameterError('n', `A request can have ${MAX_CHOICES} choices. Lower "n", or send fewer prompts.`);
  if (given.ignore_eos === true && (given.response_format ?? fields.tools) !== undefined)
    throw new ParameterError('ignore_eos', 'JSON and tool calls have an end. Remove "ignore_eos".');
  const maxTokens = given.max_completion_tokens ?? given.max_tokens ?? sampling.maxTokens;
  const { min_tokens: minTokens = 0 } = given;
  if (minTokens > 0 && (given.response_format !== undefined || (fields.tools?.choice ?? 'none') !== 'none'))
    throw new ParameterError('min_tokens', 'JSON and tool calls have an end. Remove "min_tokens".');
  if (minTokens > (maxTokens ?? minTokens))
    throw new ParameterError(
      'min_tokens',
      `"min_tokens" is above "max_tokens", which is ${maxTokens}. Raise that, or lower "min_tokens".`,
    );
  const requestOf = (prompt: CompletionRequest['prompt'], choice: number): CompletionRequest => ({
    ...fields,
    prompt,
    format: given.response_format,
    cacheSalt: given.cache_salt,
    sampling: {
      ...sampling,
      maxTokens,
      minTokens: given.min_tokens,
      temperature: given.temperature,
      topP: given.top_p,
      // Other servers take 0 or -1 for all tokens.
      topK: (given.top_k ?? 0) > 0 ? given.top_k : undefined,
      minP: given.min_p,
      frequencyPenalty: given.frequency_penalty,
      presencePenalty: given.presence_penalty,
      repetitionPenalty: given.repetition_penalty,
      logitBias: given.logit_bias,
      // A seed beyond 2^53 would absorb the addition.
      seed: (((given.seed ?? seed) >>> 0) + choice) >>> 0,
      stop: given.stop,
      ignoresEnd: given.ignore_eos,
    },
  });
  return {
    requests: prompts.flatMap((one) => Array.from({ length: n }, (_, choice) => requestOf(one, choice))),
    n,
    isStreamed: given.stream,
    includesUsage: given.stream_options?.include_usage === true,
    repeatsUsage: given.stream_options?.continuous_usage_stats === true,
    includesLogprobs: sampling.logprobs !== undefined,
  };
}

function completionIn(body: string): Asked {
  const given = parsed(body, completion);
  const { prompt: prompts, echo, logprobs } = given;
  const scoresPrompt = echo && logprobs !== undefined;
  return { given, prompts, echo, sampling: { maxTokens: COMPLETION_TOKENS, logprobs, scoresPrompt } };
}

function chatIn(body: string): Asked {
  const given = parsed(body, chat);
  if (given.top_logprobs > 0 && !given.logprobs)
    throw new ParameterError('top_logprobs', '"top_logprobs" needs "logprobs". Set it to true.');
  const { prompt, ...fields } = chatPromptOf(given);
  return {
    given,
    prompts: [prompt],
    ...fields,
    sampling: { logprobs: given.logprobs ? given.top_logprobs : undefined },
  };
}

/** @throws ParameterError */
export function chatPromptOf(given: z.output<typeof chatPrompt>): PromptRequest {
  const { tools: definitions, tool_choice: choice, parallel_tool_calls: isParallel } = given;
  if (given.continue_final_message === true && given.response_format !== undefined)
    throw new ParameterError(
      'response_format',
      'A format applies to a whole answer. Remove it, or the message that is continued.',
    );
  const isMissing =
    typeof choice === 'object'
      ? !definitions.some(({ name }) => name === choice.name)
      : choice === 'required' && definitions.length === 0;
  if (isMissing) throw new ParameterError('tool_choice', '"tool_choice" asks for a missing tool. Add it to "tools".');
  return {
    prompt: { messages: given.messages },
    template: templateSettingsOf(given),
    format: given.response_format,
    tools: definitions.length > 0 ? { definitions, choice, isParallel } : undefined,
  };
}
