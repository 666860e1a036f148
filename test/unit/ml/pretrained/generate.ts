/** One completion at a time, without the scheduler. */

import type { NamedTensor } from '../../../../src/lib/codec/index.ts';
import type { Session } from '../../../../src/ml/graph/index.ts';
import { Decoding, type DecodingModel } from '../../../../src/ml/pretrained/decoder/decoding.ts';
import type { Feeds } from '../../../../src/ml/pretrained/decoder/family.ts';
import type { Network } from '../../../../src/ml/pretrained/decoder/network.ts';
import type { Decoder, GenerationStep, Sampling } from '../../../../src/ml/pretrained/index.ts';

/** One completion in progress. Its cache is freed with its last step. */
export interface Generation {
  /** The tokens that were generated so far. */
  readonly tokens: readonly number[];
  /** Reads a bounded piece of the prompt, or generates one token. It blocks the thread meanwhile. */
  next(): GenerationStep;
}

/** Tokens of a prompt that are read in one step. This bounds the memory for attention. */
const PROMPT_PIECE = 64;

/**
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

/** @param adapter required if the decoder was loaded with `lora` */
export function generate(
  model: DecodingModel,
  decoder: Decoder,
  prompt: readonly number[],
  sampling: Sampling,
  adapter?: readonly NamedTensor[],
): Generation {
  const cache = decoder.newCache();
  const generation = startGeneration(model, prompt, sampling, (tokens) => {
    const [logits] = decoder.step([{ cache, tokens, adapter, logits: 1 }]);
    if (logits === undefined) throw new TypeError('the step has no result');
    return logits;
  });
  const next = (): GenerationStep => {
    const step = generation.next();
    if (step.finishReason !== undefined) cache.free();
    return step;
  };
  return { ...generation, next };
}

/** Starts a sequence. The function adds tokens to it, and returns the logits of the next one. */
export function sequenceReader(
  network: Network,
  session: Session,
  adapter: Feeds,
): (tokens: readonly number[]) => Float32Array {
  const cache = network.emptyCache();
  return (tokens) => {
    const outputs = session.run({ ...adapter, ...network.cachedFeeds(tokens, cache) });
    if (outputs.logits === undefined) throw new TypeError('the output logits is missing');
    cache.append(outputs, tokens.length);
    return outputs.logits.data;
  };
}
