import { deepEqual, TOKENIZATION, type Tokenization } from '../../../lib/base/index.ts';
import { BadInputError } from '../../data/index.ts';
import {
  type ChatMessage,
  type DecoderModel,
  type EncoderModel,
  type PreparedInput,
  PretrainedError,
  type ToolDefinition,
} from '../../pretrained/index.ts';
import type { CompletionRequest, RawInput, Work } from '../types.ts';
import type { GenerationJob, OpenBase } from './runner.ts';

/** For requests without a limit. Reserving the cache for a whole context would let few of them run at once. */
const DEFAULT_MAX_TOKENS = 1024;
/** A prompt with more characters for each token of the context is refused without tokenizing it, which would block the thread. */
const MAX_CHARACTERS_PER_TOKEN = 16;

export interface EncoderInput {
  /** Its place in the request. */
  readonly index: number;
  readonly input: PreparedInput;
  /** Tokens or image patches. */
  readonly tokens: number;
  readonly isTruncated: boolean;
}

/** @throws BadInputError */
export async function encoderInputOf(model: EncoderModel, raw: RawInput, index: number): Promise<EncoderInput> {
  const { input, isTruncated } = await model.prepareWithDetails(raw).catch((error: unknown) => {
    throw error instanceof BadInputError ? new BadInputError(`Input ${index}: ${error.message}`) : error;
  });
  const tokens = model.modality === 'text' ? input.length : model.maxTokens;
  return { index, input, tokens, isTruncated };
}

/** @throws BadInputError */
export function tokensOf(
  { prompt, tools, format }: CompletionRequest,
  model: DecoderModel,
  tokenization?: Tokenization,
): readonly number[] {
  if ('tokens' in prompt) return prompt.tokens;
  const offered = tools?.choice === 'none' ? [] : (tools?.definitions ?? []);
  const characters = 'text' in prompt ? prompt.text.length : charactersOf(prompt.messages, offered);
  if (characters > MAX_CHARACTERS_PER_TOKEN * model.contextLength) {
    throw new BadInputError(
      `The prompt has ${characters} characters, but the context of the model has ${model.contextLength} tokens. Shorten the prompt.`,
      { code: 'context_length_exceeded' },
    );
  }
  if ('text' in prompt) return model.tokenizer.encode(prompt.text, { addSpecialTokens: true, tokenization });
  const isJson = format !== undefined;
  const skipsThinking = isJson || (offered.length > 0 && tools?.choice !== 'auto');
  return model.chat(prompt.messages, {
    addGenerationPrompt: true,
    tokenization,
    tools: offered,
    isJson,
    skipsThinking,
  });
}

function charactersOf(messages: readonly ChatMessage[], tools: readonly ToolDefinition[]): number {
  const calls = messages.flatMap(({ toolCalls = [] }) => toolCalls);
  const texts = [...messages.map(({ content }) => content), ...[...tools, ...calls].map((one) => JSON.stringify(one))];
  return texts.reduce((sum, { length }) => sum + length, 0);
}

/** The prompt, and the limit of its completion. @param fitting tokens for which there is memory @throws BadInputError */
export function promptOf(
  { request, tokenization }: GenerationJob,
  model: DecoderModel,
  fitting = model.contextLength,
): { readonly prompt: readonly number[]; readonly maxTokens: number } {
  const prompt = tokensOf(request, model, tokenization);
  const room = Math.min(model.contextLength, fitting) - prompt.length;
  // An exact completion must not end sooner on a validator with less memory.
  const most = model.isExact ? model.contextLength - prompt.length : room;
  const maxTokens = request.sampling.maxTokens ?? Math.max(1, Math.min(most, DEFAULT_MAX_TOKENS));
  if (maxTokens > room) {
    const size = `The prompt has ${prompt.length} tokens and the completion up to ${maxTokens}`;
    throw new BadInputError(
      prompt.length + maxTokens > model.contextLength
        ? `${size}, but the context of the model has ${model.contextLength}. Shorten the prompt, or lower max_tokens.`
        : `${size}, but this validator has memory for ${fitting}. Shorten the prompt, lower max_tokens, or raise resources.requests.memory and resources.limits.memory of the validators.`,
      { code: 'context_length_exceeded' },
    );
  }
  return { prompt, maxTokens };
}

/** The oldest tokenization that gives a piece of work the tokens that it was computed with. */
export async function oldestTokenization(work: Work, base: OpenBase): Promise<Tokenization> {
  const { tokenization = TOKENIZATION } = work;
  if (tokenization === 1) return 1;
  try {
    return (await hasSameTokens(work, base)) ? 1 : tokenization;
  } catch (error) {
    if (error instanceof BadInputError || error instanceof PretrainedError) return tokenization;
    throw error;
  }
}

async function hasSameTokens(work: Work, { kind, model }: OpenBase): Promise<boolean> {
  if (work.kind === 'generate' && kind === 'decoder')
    return deepEqual(tokensOf(work.request, model), tokensOf(work.request, model, 1));
  if (work.kind !== 'encode' || kind !== 'encoder' || model.modality !== 'text') return true;
  const old = model.withTokenization(1);
  for (const input of work.inputs)
    if (!deepEqual([...(await model.prepare(input))], [...(await old.prepare(input))])) return false;
  return true;
}
