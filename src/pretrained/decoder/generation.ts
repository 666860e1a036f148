import { Decoding, type DecodingModel } from './decoding.ts';
import type { Generation, GenerationStep, Sampling } from './types.ts';

/** Tokens of a prompt that are read in one step. This bounds the memory for attention, and how long other requests wait. */
const PROMPT_PIECE = 64;

/**
 * See Decoder.generate.
 * @param read continues the sequence, and returns the logits of the token after it
 */
export function startGeneration(
  model: DecodingModel,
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
export function generationSteps(model: DecodingModel, prompt: readonly number[], sampling: Sampling, tokens: number[]) {
  const decoding = new Decoding(model, prompt, sampling);
  let position = 0;
  let finishReason: GenerationStep['finishReason'] = sampling.maxTokens === 0 ? 'length' : undefined;
  const unread = (): readonly number[] =>
    position < prompt.length ? prompt.slice(position, position + PROMPT_PIECE) : tokens.slice(-1);
  return {
    finished: (): GenerationStep | undefined => finishReason && { text: '', finishReason },
    unread,
    accept(logits: Float32Array): GenerationStep {
      position += unread().length;
      if (position < prompt.length) return { text: '' };
      const step = decoding.accept(logits);
      tokens.push(...decoding.tokens.slice(-1));
      finishReason = step.finishReason;
      return step;
    },
  };
}
