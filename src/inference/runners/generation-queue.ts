import type { Generation } from '../../pretrained/index.ts';
import { GenerationScheduler } from '../scheduler/generation-scheduler.ts';
import type { CompletionPiece } from '../types.ts';
import type { LoadedDecoder } from './loaded-bases.ts';
import type { GenerationJob } from './runner.ts';
import { promptOf } from './tokens.ts';

interface Entry extends GenerationJob {
  readonly done: PromiseWithResolvers<CompletionPiece>;
  readonly promptTokens: number;
  readonly bytes: number;
  readonly begin: () => Generation;
  generation?: Generation;
}

/** Computes the steps that a GenerationScheduler chooses. */
export class GenerationQueue {
  readonly #cacheBytes: () => number;
  readonly #scheduler = new GenerationScheduler<Entry>();

  /** @param cacheBytes the limit for all key-value caches together */
  constructor(cacheBytes: () => number) {
    this.#cacheBytes = cacheBytes;
  }

  get hasWork(): boolean {
    return this.#scheduler.requests.length > 0;
  }

  /** Resolves with the last piece. @throws BadInputError, or the signal's reason */
  async add({ model, session }: LoadedDecoder, job: GenerationJob): Promise<CompletionPiece> {
    const { prompt, maxTokens } = promptOf(job, model, Math.floor(this.#cacheBytes() / session.cacheBytesPerToken));
    const done = Promise.withResolvers<CompletionPiece>();
    this.#scheduler.add({
      ...job,
      done,
      promptTokens: prompt.length,
      bytes: (prompt.length + maxTokens) * session.cacheBytesPerToken,
      begin: () => session.generate(prompt, { ...job.request.sampling, maxTokens }, job.adapter),
    });
    return done.promise;
  }

  /** Runs one step of one generation. Never throws. */
  step(): void {
    for (const entry of this.#scheduler.requests)
      if (entry.signal.aborted) this.#end(entry).reject(entry.signal.reason);
    const entry = this.#scheduler.schedule(this.#cacheBytes());
    if (entry === undefined) return;
    try {
      entry.generation ??= entry.begin();
      const step = entry.generation.next();
      const piece = { ...step, promptTokens: entry.promptTokens, completionTokens: entry.generation.tokens.length };
      if (step.finishReason === undefined) entry.onPiece(piece);
      else this.#end(entry).resolve(piece);
    } catch (error) {
      this.#end(entry).reject(error);
    }
  }

  #end(entry: Entry): Entry['done'] {
    this.#scheduler.remove(entry);
    return entry.done;
  }
}
