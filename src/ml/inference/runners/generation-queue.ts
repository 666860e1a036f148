import { deepEqual, free } from '../../../lib/base/index.ts';
import type { Decoder, SequenceCache } from '../../pretrained/index.ts';
import { OverloadedError } from '../errors.ts';
import { draftOf } from '../scheduler/draft.ts';
import { GenerationScheduler, type Piece, type Request } from '../scheduler/generation-scheduler.ts';
import { PrefixCache } from '../scheduler/prefix-cache.ts';
import type { CompletionPiece, QueueState } from '../types.ts';
import { type Completion, completionOf } from './completion.ts';
import type { CacheBytes, LoadedDecoder } from './loaded-bases.ts';
import type { GenerationJob } from './runner.ts';

/** The bits of signed answers depend on these two, so they never change. */
const EXACT_PIECE = 64;
/** For a prompt that needs the logits after each token, which are large. */
const SCORED_PIECE = 16;

interface Entry extends Request<SequenceCache> {
  readonly decoder: Decoder;
  readonly vocabulary: number;
  readonly job: GenerationJob;
  readonly completion: Completion;
  readonly done: PromiseWithResolvers<CompletionPiece>;
  readonly tokens: number[];
  isPaused: boolean;
  cachedTokens?: number;
  /** Positions that `scorePrompt` has had. */
  scored: number;
}

export interface GenerationQueueOptions {
  /** @param allocated the bytes that the caches take now */
  readonly cacheBytes: (allocated: number) => CacheBytes;
  /** Monotonic milliseconds. */
  readonly now: () => number;
  /** It may have work again. */
  readonly wake: () => void;
  readonly onState: (state: QueueState) => void;
}

/** Computes the steps that a GenerationScheduler chooses. */
export class GenerationQueue {
  readonly prefixes: PrefixCache<SequenceCache>;
  readonly #options: GenerationQueueOptions;
  readonly #scheduler: GenerationScheduler<Entry, SequenceCache>;
  #limits: CacheBytes = { most: 0, now: 0 };
  #hasWork = false;
  #reported: QueueState | undefined;

  constructor(options: GenerationQueueOptions) {
    this.#options = options;
    this.prefixes = new PrefixCache(options.now);
    this.#scheduler = new GenerationScheduler(this.prefixes);
  }

  get hasWork(): boolean {
    return this.#hasWork;
  }

  /** Resolves with the last piece. @throws BadInputError, OverloadedError, or the signal's reason */
  async add({ model, session }: LoadedDecoder, job: GenerationJob): Promise<CompletionPiece> {
    job.signal.throwIfAborted();
    this.resize();
    const completion = completionOf(model, job, Math.floor(this.#limits.most / session.cacheBytesPerToken));
    const asked = completion.prompt.length + (job.request.sampling.maxTokens ?? 0);
    const fitting = Math.floor(this.#limits.now / session.cacheBytesPerToken);
    if (asked > fitting) {
      throw new OverloadedError(
        `The request has up to ${asked} tokens, and this validator has memory for ${fitting} at the moment. Try again later, or raise resources.requests.memory and resources.limits.memory of the validators.`,
      );
    }
    const fixedPiece = completion.scorePrompt ? SCORED_PIECE : model.isExact ? EXACT_PIECE : undefined;
    const entry: Entry = {
      job,
      completion,
      decoder: session,
      vocabulary: model.vocabulary,
      done: Promise.withResolvers(),
      tokens: [...completion.prompt],
      promptTokens: completion.prompt.length,
      scope: fixedPiece === undefined ? job.scope : undefined,
      fixedPiece,
      isPaused: false,
      scored: 0,
    };
    this.#scheduler.add(entry);
    // A stream can now begin, however long it has to wait.
    job.onPiece({ text: '', promptTokens: entry.promptTokens, completionTokens: 0 });
    this.#wake();
    return entry.done.promise;
  }

  /** Follows the memory that the rest of the process leaves. */
  resize(): void {
    this.#limits = this.#options.cacheBytes(this.#scheduler.allocatedBytes);
    this.prefixes.shrink(() => this.#limits.now - this.#scheduler.neededBytes);
  }

  /** Computes one batch. Never throws. */
  step(): void {
    const scheduler = this.#scheduler;
    for (const entry of scheduler.requests)
      if (entry.job.signal.aborted) this.#end(entry, 'ended').reject(entry.job.signal.reason);
    let affected = scheduler.requests;
    try {
      const pieces = scheduler.schedule(this.#limits.now);
      affected = pieces.map(({ request }) => request);
      this.#hasWork = pieces.length > 0;
      this.#report({
        waiting: scheduler.waiting,
        cacheUsage: Math.min(1, scheduler.neededBytes / this.#limits.now),
      });
      this.#compute(pieces);
    } catch (error) {
      for (const entry of affected) this.#end(entry, 'failed').reject(error);
    }
  }

  /** Each report wakes the main thread, which takes a core from the step. */
  #report(state: QueueState): void {
    if (!deepEqual(state, this.#reported)) this.#options.onState(state);
    this.#reported = state;
  }

  #compute(pieces: readonly Piece<Entry, SequenceCache>[]): void {
    const inputs = pieces.map(({ request, cache, tokens }) => {
      if (request.scope !== undefined) request.cachedTokens ??= cache.length;
      const isLast = cache.length + tokens.length === request.tokens.length;
      const draft = isLast ? this.#draft(request) : [];
      const logits = request.completion.scorePrompt ? tokens.length : Number(isLast) + draft.length;
      return { request, draft, cache, tokens: [...tokens, ...draft], logits, adapter: request.job.adapter };
    });
    const outputs = pieces[0]?.request.decoder.step(inputs) ?? [];
    const accepted = inputs.map(({ request, cache, draft }, index) =>
      this.#accept(request, cache, outputs[index] ?? new Float32Array(), draft),
    );
    // Logits that wait for the garbage collector make it go through the whole heap every few dozen steps.
    void Promise.all(accepted).then(() => outputs.forEach(free));
  }

  /** Only a request that is alone has time to spare. One with a grammar would wait for it while its cache has unchecked tokens. */
  #draft({ tokens, completion, fixedPiece, job }: Entry): readonly number[] {
    if (this.#scheduler.requests.length > 1 || fixedPiece !== undefined || job.constraint !== undefined) return [];
    return completion.tokens.length === 0 ? [] : draftOf(tokens, completion.maxTokens - completion.tokens.length - 1);
  }

  /** Never rejects. @param output the logits after the last tokens of the cache, which ends with `draft` */
  async #accept(entry: Entry, cache: SequenceCache, output: Float32Array, draft: readonly number[]): Promise<void> {
    const { tokens, vocabulary } = entry;
    const rows = Array.from({ length: output.length / vocabulary }, (_, row) =>
      output.subarray(row * vocabulary, (row + 1) * vocabulary),
    );
    entry.isPaused = true;
    try {
      score(entry, rows, cache.length);
      if (cache.length < tokens.length) return;
      const last = await sample(entry, rows.slice(-1 - draft.length), draft);
      if (draft.length > 0) cache.truncate(tokens.length - 1);
      if (last !== undefined) this.#end(entry, 'ended').resolve(last);
    } catch (error) {
      this.#end(entry, 'failed').reject(error);
    } finally {
      entry.isPaused = false;
      this.#wake();
    }
  }

  #wake(): void {
    this.#hasWork = true;
    this.#options.wake();
  }

  #end(entry: Entry, outcome: 'ended' | 'failed'): Entry['done'] {
    this.#scheduler.remove(entry, outcome);
    return entry.done;
  }
}

/** Gives `scorePrompt` the rows that it has not had. @param length the tokens before the last row */
function score(entry: Entry, rows: readonly Float32Array[], length: number): void {
  for (const [row, logits] of rows.entries()) {
    const read = length - rows.length + row + 1;
    if (read <= entry.scored || read >= entry.promptTokens) continue;
    entry.scored = read;
    entry.completion.scorePrompt?.(logits);
  }
}

/** Chooses a token from each row, as long as the draft has guessed the one before. @returns the last piece, if the completion ends */
async function sample(
  { completion, tokens, cachedTokens, job }: Entry,
  rows: readonly Float32Array[],
  draft: readonly number[],
): Promise<CompletionPiece | undefined> {
  for (const [row, logits] of rows.entries()) {
    const piece = { ...(await completion.accept(logits)), ...(cachedTokens !== undefined && { cachedTokens }) };
    tokens.push(...completion.tokens.slice(-1));
    if (piece.finishReason !== undefined) return piece;
    job.onPiece(piece);
    if (tokens.at(-1) !== draft[row]) break;
  }
  return undefined;
}
