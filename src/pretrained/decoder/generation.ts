import { Decoding, type DecodingModel } from './decoding.ts';
import type { Generation, GenerationStep, Sampling } from './types.ts';

/** Tokens of a prompt that are read in one step. This bounds the memory for attention. */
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
  const decoding = new Decoding(model, prompt, sampling);
  const { tokens } = decoding;
  let position = 0;
  let finishReason: GenerationStep['finishReason'] = sampling.maxTokens === 0 ? 'length' : undefined;
  return {
    tokens,
    next() {
      if (finishReason !== undefined) return { text: '', finishReason };
      const unread = position < prompt.length ? prompt.slice(position, position + PROMPT_PIECE) : tokens.slice(-1);
      const logits = read(unread);
      position += unread.length;
      const step = position < prompt.length ? { text: '' } : decoding.accept(logits);
      finishReason = step.finishReason;
      return step;
    },
  };
}
