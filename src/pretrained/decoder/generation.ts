import { mathOf, seeded } from '../../base/index.ts';
import { BadInputError } from '../../data/index.ts';
import { Sampler } from './sampler.ts';
import { StopTexts, TextStream } from './text-stream.ts';
import type { DecoderModel, Generation, GenerationStep, Sampling } from './types.ts';

/** Tokens of a prompt that are read in one step. This bounds the memory for attention, and how long other requests wait. */
const PROMPT_PIECE = 64;

type Model = Pick<DecoderModel, 'contextLength' | 'vocabulary' | 'endTokens'> & {
  readonly isExact?: boolean;
  readonly tokenizer: Pick<DecoderModel['tokenizer'], 'decode'>;
};

/**
 * See Decoder.generate.
 * @param read continues the sequence, and returns the logits of the token after it
 */
export function startGeneration(
  model: Model,
  prompt: readonly number[],
  sampling: Sampling,
  read: (tokens: readonly number[]) => Float32Array,
): Generation {
  const tokens: number[] = [];
  const steps = generationSteps(model, prompt, sampling, tokens);
  return { tokens, next: () => steps.finished() ?? steps.accept(read(steps.unread())) };
}

/**
 * A generation for a caller that gets the logits itself: until it is `finished`, the model reads the `unread` tokens, and `accept` takes the
 * logits of the token after them.
 * @param tokens receives the generated tokens
 * @throws BadInputError as Decoder.generate
 */
export function generationSteps(model: Model, prompt: readonly number[], sampling: Sampling, tokens: number[]) {
  const maxTokens = checkedMaxTokens(model, prompt, sampling.maxTokens);
  const sampler = new Sampler(sampling, seeded(sampling.seed), mathOf(model.isExact === true).exp);
  const stream = new TextStream(model.tokenizer, prompt);
  const stops = new StopTexts(sampling.stop ?? []);
  let position = 0;
  let finishReason: GenerationStep['finishReason'] = maxTokens === 0 ? 'length' : undefined;
  const unread = (): readonly number[] =>
    position < prompt.length ? prompt.slice(position, position + PROMPT_PIECE) : tokens.slice(-1);
  return {
    finished: (): GenerationStep | undefined => finishReason && { text: '', finishReason },
    unread,
    accept(logits: Float32Array): GenerationStep {
      position += unread().length;
      if (position < prompt.length) return { text: '' };
      const token = sampler.choose(logits);
      tokens.push(token);
      const isEnd = model.endTokens.includes(token);
      const isLast = isEnd || tokens.length >= maxTokens;
      const { text, isStopped } = stops.push((isEnd ? '' : stream.push(token)) + (isLast ? stream.rest() : ''), isLast);
      if (!isStopped && !isLast) return { text };
      finishReason = isStopped || isEnd ? 'stop' : 'length';
      return { text, finishReason };
    },
  };
}

function checkedMaxTokens({ contextLength, vocabulary }: Model, prompt: readonly number[], wanted?: number): number {
  if (prompt.length === 0) throw new BadInputError('The prompt is empty. Give at least one token.');
  const room = contextLength - prompt.length;
  const sizes = `The prompt has ${prompt.length} tokens, and the context of the model has ${contextLength}`;
  if (room < 1) throw new BadInputError(`${sizes}. Shorten the prompt to at most ${contextLength - 1} tokens.`);
  if (wanted !== undefined && wanted > room)
    throw new BadInputError(
      `${sizes}, so ${wanted} more do not fit. Shorten it, or set max_tokens to at most ${room}.`,
    );
  const unknown = prompt.find((token) => !Number.isInteger(token) || token < 0 || token >= vocabulary);
  if (unknown !== undefined)
    throw new BadInputError(`The prompt has the token ${unknown}. Use tokens from 0 to ${vocabulary - 1}.`);
  return wanted ?? room;
}
