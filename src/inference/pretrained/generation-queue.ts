import type { Tokenization } from '../../base/index.ts';
import { BadInputError } from '../../data/index.ts';
import type { NamedTensor } from '../../learning/index.ts';
import type { DecoderModel, Generation } from '../../pretrained/index.ts';
import type { LoadedDecoder } from './loaded-bases.ts';
import type { CompletionPiece, CompletionRequest } from './protocol.ts';

/** More generations at once would only make each slower. */
const MAX_RUNNING = 8;
/** For requests without a limit. Reserving the cache for a whole context would let few of them run at once. */
export const DEFAULT_MAX_TOKENS = 1024;
/** A prompt with more characters for each token of the context is refused without tokenizing it, which would block the thread. */
const MAX_CHARACTERS_PER_TOKEN = 16;

export interface GenerationJob {
  readonly decoder: LoadedDecoder;
  readonly adapter: readonly NamedTensor[] | undefined;
  readonly request: CompletionRequest;
  readonly tokenization?: Tokenization | undefined;
  readonly signal: AbortSignal;
  /** Called after each step but the last, also if it has no new text. */
  readonly onPiece: (piece: CompletionPiece) => void;
}

interface Entry extends GenerationJob {
  readonly done: PromiseWithResolvers<CompletionPiece>;
  readonly promptTokens: number;
  /** The largest size of its key-value cache. */
  readonly bytes: number;
  readonly begin: () => Generation;
  generation?: Generation;
}

/** Lets generations take turns, token by token. One waits until there is memory for its whole key-value cache. */
export class GenerationQueue {
  readonly #cacheBytes: () => number;
  readonly #waiting = new Set<Entry>();
  /** The first one has the next turn. */
  readonly #running = new Set<Entry>();

  /** @param cacheBytes the limit for all key-value caches together */
  constructor(cacheBytes: () => number) {
    this.#cacheBytes = cacheBytes;
  }

  get hasWork(): boolean {
    return this.#waiting.size + this.#running.size > 0;
  }

  /** Resolves with the last piece. @throws BadInputError, or the signal's reason */
  async add(job: GenerationJob): Promise<CompletionPiece> {
    const { decoder, adapter, request } = job;
    const { model, session } = decoder;
    const prompt = tokensOf(request, model, job.tokenization);
    const fitting = Math.floor(this.#cacheBytes() / session.cacheBytesPerToken);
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
    const done = Promise.withResolvers<CompletionPiece>();
    this.#waiting.add({
      ...job,
      done,
      promptTokens: prompt.length,
      bytes: (prompt.length + maxTokens) * session.cacheBytesPerToken,
      begin: () => session.generate(prompt, { ...request.sampling, maxTokens }, adapter),
    });
    return done.promise;
  }

  /** Runs one step of one generation. Never throws. */
  step(): void {
    for (const entries of [this.#waiting, this.#running])
      for (const entry of entries)
        if (entry.signal.aborted && entries.delete(entry)) entry.done.reject(entry.signal.reason);
    this.#admit();
    const [entry] = this.#running;
    if (entry === undefined) return;
    this.#running.delete(entry);
    try {
      entry.generation ??= entry.begin();
      const step = entry.generation.next();
      const piece = { ...step, promptTokens: entry.promptTokens, completionTokens: entry.generation.tokens.length };
      if (step.finishReason === undefined) {
        this.#running.add(entry);
        entry.onPiece(piece);
      } else {
        entry.done.resolve(piece);
      }
    } catch (error) {
      entry.done.reject(error);
    }
  }

  /** In the order of arrival, so that a large request is not overtaken for ever. */
  #admit(): void {
    for (const entry of this.#waiting) {
      const bytes = [...this.#running].reduce((sum, { bytes }) => sum + bytes, entry.bytes);
      if (this.#running.size >= MAX_RUNNING || (this.#running.size > 0 && bytes > this.#cacheBytes())) return;
      this.#waiting.delete(entry);
      this.#running.add(entry);
    }
  }
}

/** @throws BadInputError */
export function tokensOf(
  { prompt }: CompletionRequest,
  model: DecoderModel,
  tokenization?: Tokenization,
): readonly number[] {
  if ('tokens' in prompt) return prompt.tokens;
  const characters =
    'text' in prompt ? prompt.text.length : prompt.messages.reduce((sum, { content }) => sum + content.length, 0);
  if (characters > MAX_CHARACTERS_PER_TOKEN * model.contextLength) {
    throw new BadInputError(
      `The prompt has ${characters} characters, but the context of the model has ${model.contextLength} tokens. Shorten the prompt.`,
      { code: 'context_length_exceeded' },
    );
  }
  return 'text' in prompt
    ? model.tokenizer.encode(prompt.text, { addSpecialTokens: true, tokenization })
    : model.chat(prompt.messages, { addGenerationPrompt: true, tokenization });
}
