import { mathOf, seeded } from '../../../lib/base/index.ts';
import { BadInputError } from '../../data/index.ts';
import { Logprobs } from './logprobs.ts';
import { Sampler } from './sampler.ts';
import { ByteStream, StopTexts, TextStream } from './text-stream.ts';
import { isThoughtTag, ThoughtParser, thoughtStateOf } from './thoughts.ts';
import { ToolCallParser } from './tools/call-parser.ts';
import type { AnswerShape, ChosenToken, DecoderModel, GenerationStep, Sampling, TokenLogprob } from './types.ts';

export type DecodingModel = Pick<DecoderModel, 'contextLength' | 'vocabulary' | 'endTokens'> & {
  readonly isExact?: boolean;
  /** Whether a thought is taken apart from the text. */
  readonly thinks?: boolean;
  readonly tokenizer: Pick<DecoderModel['tokenizer'], 'decode' | 'bytesOf'>;
};

/** Turns the logits of one completion into its tokens, thought, text, tool calls and log probabilities. */
export class Decoding {
  /** Those that were generated so far. */
  readonly tokens: number[] = [];
  readonly #prompt: readonly number[];
  readonly #endTokens: readonly number[];
  readonly #maxTokens: number;
  readonly #minTokens: number;
  /** Those that cannot be chosen before `minTokens`. As in vLLM, that also holds if they would not end the completion. */
  readonly #lateTokens: readonly number[];
  readonly #sampler: Sampler;
  readonly #stream: TextStream | ByteStream;
  readonly #stops: StopTexts;
  readonly #tokenizer: DecodingModel['tokenizer'];
  readonly #thoughts: ThoughtParser | undefined;
  readonly #calls: ToolCallParser | undefined;
  readonly #logprobs: Logprobs | undefined;
  /** Until the first step returns them. */
  #promptLogprobs: TokenLogprob[] | undefined;

  /**
   * @param shape of an answer that a grammar enforces
   * @throws BadInputError if the prompt is empty or does not fit into the context with `maxTokens`, or a token is unknown
   */
  constructor(model: DecodingModel, prompt: readonly number[], sampling: Sampling, shape?: AnswerShape) {
    const { tokenizer } = model;
    const math = mathOf(model.isExact === true);
    this.#maxTokens = checkedMaxTokens(model, prompt, sampling.maxTokens);
    checkTokens(model, 'The prompt', prompt);
    checkTokens(model, 'logit_bias', Object.keys(sampling.logitBias ?? {}).map(Number));
    this.#prompt = prompt;
    this.#endTokens = sampling.ignoresEnd === true ? [] : model.endTokens;
    this.#minTokens = sampling.minTokens ?? 0;
    this.#lateTokens = model.endTokens;
    this.#tokenizer = tokenizer;
    this.#thoughts = model.thinks === true ? new ThoughtParser(thoughtStateOf(prompt, tokenizer)) : undefined;
    this.#sampler = new Sampler(sampling, seeded(sampling.seed), model.isExact, prompt);
    this.#stream =
      shape === undefined ? new TextStream(tokenizer, prompt) : new ByteStream(tokenizer, shape.isContinued);
    // JSON that has finished must be valid.
    this.#stops = new StopTexts(shape?.isJson === true ? [] : (sampling.stop ?? []));
    this.#calls = shape?.toolFormat && new ToolCallParser(shape.toolFormat, shape.isJson);
    if (sampling.logprobs === undefined) return;
    this.#logprobs = new Logprobs(tokenizer, sampling.logprobs, math);
    if (sampling.scoresPrompt === true) this.#promptLogprobs = [this.#logprobs.unknown(prompt[0] ?? 0)];
  }

  /** Takes the logits that predict the next token of the prompt, from the second one on. */
  scorePrompt(logits: Float32Array | ChosenToken): void {
    const scored = this.#promptLogprobs;
    if (this.#logprobs !== undefined) scored?.push(this.#logprobs.of(this.#prompt[scored.length] ?? 0, logits));
  }

  /** Chooses the next token, unless another engine has. See `Sampler.choose`. */
  accept(logits: Float32Array | ChosenToken, mask?: Int32Array): GenerationStep {
    const ofPrompt = this.#promptLogprobs && { promptLogprobs: this.#promptLogprobs };
    this.#promptLogprobs = undefined;
    if (this.#maxTokens === 0) return { text: '', finishReason: 'length', ...ofPrompt };
    const token =
      'token' in logits ? logits.token : this.#choose(this.#logprobs === undefined ? logits : logits.slice(), mask);
    this.tokens.push(token);
    const isEnd = this.#endTokens.includes(token);
    const ofToken = this.#logprobs && { logprobs: isEnd ? [] : [this.#logprobs.of(token, logits)] };
    return { ...this.#write(token, isEnd), ...ofToken, ...ofPrompt };
  }

  #choose(logits: Float32Array, mask?: Int32Array): number {
    if (this.tokens.length < this.#minTokens)
      for (const token of this.#lateTokens) logits[token] = Number.NEGATIVE_INFINITY;
    return this.#sampler.choose(logits, mask);
  }

  #write(token: number, isEnd: boolean): GenerationStep {
    const isLast = isEnd || this.tokens.length >= this.#maxTokens;
    const written = (isEnd ? '' : this.#textOf(token)) + (isLast ? this.#stream.rest() : '');
    if (this.#thoughts === undefined) return this.#answer(written, isEnd, isLast);
    const wasThinking = this.#thoughts.isThinking;
    const { reasoning, text } = this.#thoughts.push(written, isLast);
    return {
      ...(reasoning !== '' && { reasoning }),
      ...((wasThinking || this.#thoughts.isThinking) && { isThought: true }),
      ...this.#answer(text, isEnd, isLast),
    };
  }

  #textOf(token: number): string {
    const text = this.#stream.push(token);
    if (text !== '' || this.#thoughts === undefined) return text;
    // Some vocabularies call the tags special, and decoding leaves such tokens out.
    const spelled = Buffer.from(this.#tokenizer.bytesOf(token)).toString();
    return isThoughtTag(spelled) ? spelled : '';
  }

  #answer(written: string, isEnd: boolean, isLast: boolean): GenerationStep {
    const { text: content = written, toolCalls = [] } = this.#calls?.push(written, isLast) ?? {};
    const hasCalls = this.#calls?.hasCalls === true;
    const { text, stopText } = this.#stops.push(content, isLast || hasCalls, this.tokens.length > this.#minTokens);
    if (stopText !== undefined) return { text, stopText, finishReason: 'stop' };
    const step = { text, ...(toolCalls.length > 0 && { toolCalls }) };
    if (isEnd) return { ...step, finishReason: hasCalls ? 'tool_calls' : 'stop' };
    return isLast ? { ...step, finishReason: 'length' } : step;
  }
}

function checkedMaxTokens({ contextLength }: DecodingModel, prompt: readonly number[], wanted?: number): number {
  if (prompt.length === 0) throw new BadInputError('The prompt is empty. Give at least one token.');
  const room = contextLength - prompt.length;
  const sizes = `The prompt has ${prompt.length} tokens, and the context of the model has ${contextLength}`;
  if (room < 1) throw new BadInputError(`${sizes}. Shorten the prompt to at most ${contextLength - 1} tokens.`);
  if (wanted !== undefined && wanted > room)
    throw new BadInputError(
      `${sizes}, so ${wanted} more do not fit. Shorten it, or set max_tokens to at most ${room}.`,
    );
  return wanted ?? room;
}

function checkTokens({ vocabulary }: DecodingModel, what: string, tokens: readonly number[]): void {
  const unknown = tokens.find((token) => !Number.isInteger(token) || token < 0 || token >= vocabulary);
  if (unknown !== undefined)
    throw new BadInputError(`${what} has the token ${unknown}. Use tokens from 0 to ${vocabulary - 1}.`);
}
