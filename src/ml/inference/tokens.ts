import { TOKENIZATION, type Tokenization } from '../../lib/base/index.ts';
import { BadInputError } from '../data/index.ts';
import {
  type ChatMessage,
  type DecoderModel,
  type DecoderText,
  type EncoderModel,
  type PreparedInput,
  type ThoughtState,
  type ToolDefinition,
  thoughtStateOf,
} from '../pretrained/index.ts';
import type { CallOptions, CompletionRequest, PromptRequest, RawInput, Tokenized } from './types.ts';

/** For requests without a limit. Reserving the cache for a whole context would let few of them run at once. */
const DEFAULT_MAX_TOKENS = 1024;
/** A thought alone often has more than that. */
const DEFAULT_MAX_TOKENS_WITH_THOUGHT = 4096;
/** A prompt with more characters for each token of the context is refused without tokenizing it, which would block the thread. */
const MAX_CHARACTERS_PER_TOKEN = 16;
/** Encoders have short contexts, and clients count the tokens of longer texts to split them. */
const MAX_COUNTED_CHARACTERS = 65_536;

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

/** All that decides the tokens of a prompt, and how its completion is read. */
export interface Prompting extends Pick<CallOptions, 'tokenization'> {
  readonly request: CompletionRequest;
  /** The tokenization with which the adapter was trained. It never gets the tokens of a later one. */
  readonly learned?: Tokenization | undefined;
  /** Present if the Model has a chat template of its own. */
  readonly text?: DecoderText | undefined;
}

/** Whether the thought of a completion is taken apart from its text. */
export const readsThoughts = ({ request, tokenization = TOKENIZATION }: Prompting, { thinks }: DecoderText): boolean =>
  thinks && tokenization >= 3 && 'messages' in request.prompt && request.template?.continues !== true;

/** Unless the request says otherwise, an answer that must be JSON or a call has no thought. */
function skipsThinking({ template, tools, format }: PromptRequest): boolean {
  const isForced = format !== undefined || (tools !== undefined && tools.choice !== 'auto' && tools.choice !== 'none');
  return !(template?.variables?.enable_thinking ?? !isForced);
}

/** Whether a thought can follow the prompt. @throws BadInputError */
export function thoughtAhead(job: Prompting, text: DecoderText, prompt?: readonly number[]): ThoughtState {
  if (!readsThoughts(job, text) || skipsThinking(job.request)) return 'closed';
  return thoughtStateOf(prompt ?? tokensOf(job.request, text, job), text.tokenizer);
}

/** @throws BadInputError */
export function tokensOf(
  request: PromptRequest,
  model: DecoderText,
  { tokenization: asked = TOKENIZATION, learned = asked }: Pick<Prompting, 'tokenization' | 'learned'> = {},
): readonly number[] {
  const { prompt, tools, format, template } = request;
  if ('tokens' in prompt) return prompt.tokens;
  const tokenization = learned < asked ? learned : asked;
  const offered = tools?.choice === 'none' ? [] : (tools?.definitions ?? []);
  const characters = 'text' in prompt ? prompt.text.length : charactersOf(prompt.messages, offered);
  if (characters > MAX_CHARACTERS_PER_TOKEN * model.contextLength) {
    throw new BadInputError(
      `The prompt has ${characters} characters, but the context of the model has ${model.contextLength} tokens. Shorten the prompt.`,
      { code: 'context_length_exceeded' },
    );
  }
  if ('text' in prompt)
    return model.tokenizer.encode(prompt.text, { addSpecialTokens: prompt.isBare !== true, tokenization });
  if (template?.needsThinking === true && !model.thinks)
    throw new BadInputError(
      'This model does not think. Remove "reasoning_effort", or in other APIs the effort and "thinking".',
    );
  return model.chat(prompt.messages, {
    addGenerationPrompt: true,
    ...template,
    tokenization,
    tools: offered,
    isJson: format !== undefined,
    skipsThinking: skipsThinking(request),
  });
}

/** The tokens of a prompt, or the text of tokens. @throws BadInputError */
export function tokenized(
  request: PromptRequest,
  model: DecoderModel,
  { text = model, learned }: Pick<Prompting, 'text' | 'learned'>,
): Tokenized {
  return withPieces(tokensOf(request, text, { learned }), model.vocabulary, model.tokenizer);
}

/** The same for an encoder. A text is not truncated, so that its count shows whether it fits. @throws BadInputError */
export function tokenizedByEncoder({ prompt }: PromptRequest, model: EncoderModel): Tokenized {
  const { tokens, maxTokens, tokenization } = model;
  if (tokens === undefined) throw new BadInputError('This model reads images, and has no tokens.');
  if ('messages' in prompt) throw new BadInputError('This model does not chat. Send a text in "prompt".');
  // Only the tokenizer knows where WordPiece puts spaces.
  if ('tokens' in prompt)
    return {
      ...withPieces(prompt.tokens, tokens.vocabulary, tokens),
      decoded: tokens.decode(prompt.tokens, { keepsSpecial: true }),
    };
  const most = Math.max(MAX_COUNTED_CHARACTERS, MAX_CHARACTERS_PER_TOKEN * maxTokens);
  if (prompt.text.length > most)
    throw new BadInputError(`The text has ${prompt.text.length} characters. Send at most ${most} at a time.`);
  return withPieces(tokens.encode(prompt.text, prompt.isBare === true, tokenization), tokens.vocabulary, tokens);
}

function withPieces(
  ids: readonly number[],
  vocabulary: number,
  tokenizer: Pick<DecoderModel['tokenizer'], 'bytesOf'>,
): Tokenized {
  const unknown = ids.find((token) => token >= vocabulary);
  if (unknown !== undefined)
    throw new BadInputError(`There is no token ${unknown}. Use tokens from 0 to ${vocabulary - 1}.`);
  return { ids, pieces: ids.map((token) => Buffer.from(tokenizer.bytesOf(token)).toString('latin1')) };
}

function charactersOf(messages: readonly ChatMessage[], tools: readonly ToolDefinition[]): number {
  const calls = messages.flatMap(({ toolCalls = [] }) => toolCalls);
  const texts = [...messages.map(({ content }) => content), ...[...tools, ...calls].map((one) => JSON.stringify(one))];
  return texts.reduce((sum, { length }) => sum + length, 0);
}

/** The prompt, and the limit of its completion. @param fitting tokens for which there is memory @throws BadInputError */
export function promptOf(
  job: Prompting,
  model: DecoderModel,
  fitting = model.contextLength,
): { readonly prompt: readonly number[]; readonly maxTokens: number; readonly thinks: boolean } {
  const { request, text = model } = job;
  const prompt = tokensOf(request, text, job);
  const usual = thoughtAhead(job, text, prompt) === 'closed' ? DEFAULT_MAX_TOKENS : DEFAULT_MAX_TOKENS_WITH_THOUGHT;
  const room = Math.min(model.contextLength, fitting) - prompt.length;
  // An exact completion must not end sooner on a validator with less memory.
  const most = model.isExact ? model.contextLength - prompt.length : room;
  const { minTokens = 0 } = request.sampling;
  const maxTokens = request.sampling.maxTokens ?? Math.max(1, minTokens, Math.min(most, usual));
  if (maxTokens > room) {
    const size = `The prompt has ${prompt.length} tokens and the completion up to ${maxTokens}`;
    const limit = minTokens > Math.max(0, room) ? 'min_tokens and max_tokens' : 'max_tokens';
    throw new BadInputError(
      prompt.length + maxTokens > model.contextLength
        ? `${size}, but the context of the model has ${model.contextLength}. Shorten the prompt, or lower ${limit}.`
        : `${size}, but this validator has memory for ${fitting}. Shorten the prompt, lower ${limit}, or raise resources.requests.memory and resources.limits.memory of the validators.`,
      { code: 'context_length_exceeded' },
    );
  }
  return { prompt, maxTokens, thinks: readsThoughts(job, text) };
}
