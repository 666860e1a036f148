import { type DecoderModel, Decoding } from '../../pretrained/index.ts';
import { promptOf } from '../tokens.ts';
import type { CompletionPiece, CompletionRequest } from '../types.ts';
import type { GenerationJob } from './runner.ts';

/** A completion that is fed logits. It does not know where or when they are computed. */
export interface Completion {
  readonly prompt: readonly number[];
  readonly maxTokens: number;
  /** Those that were generated so far. */
  readonly tokens: readonly number[];
  /** If present, it needs the logits after each token of the prompt but the last, once and in order. */
  readonly scorePrompt?: (logits: Float32Array) => void;
  /** Takes the logits after all tokens so far, and overwrites them. It may wait for a grammar, so others must not wait for it. */
  accept(logits: Float32Array): Promise<CompletionPiece>;
}

/** @param fitting tokens for which there is memory @throws BadInputError */
export function completionOf(model: DecoderModel, job: GenerationJob, fitting?: number): Completion {
  const { request, constraint } = job;
  const { prompt, maxTokens, thinks } = promptOf(job, model, fitting);
  const decoding = new Decoding({ ...model, thinks }, prompt, { ...request.sampling, maxTokens }, constraint?.shape);
  const { tokens } = decoding;
  return {
    prompt,
    maxTokens,
    tokens,
    ...(request.sampling.scoresPrompt === true && { scorePrompt: (logits) => decoding.scorePrompt(logits) }),
    async accept(logits) {
      const echo = request.echo === true && tokens.length === 0 && { promptText: promptTextOf(request, model, prompt) };
      const step = decoding.accept(logits, constraint && (await constraint.mask()));
      if (step.finishReason === undefined) constraint?.advance(tokens.at(-1) ?? 0);
      return { ...step, ...echo, promptTokens: prompt.length, completionTokens: tokens.length };
    },
  };
}

export const promptTextOf = ({ prompt }: CompletionRequest, model: DecoderModel, tokens: readonly number[]): string =>
  'text' in prompt ? prompt.text : model.tokenizer.decode(tokens);
