import { totalmem } from 'node:os';
import type { WorkerHandle } from '../../../lib/threads/index.ts';
import { headOf } from '../../learning/index.ts';
import type { KeptSequence } from '../../pipeline/index.ts';
import { InferenceUnavailableError, OverloadedError } from '../errors.ts';
import { PrefixCache } from '../scheduler/prefix-cache.ts';
import type {
  BaseUse,
  CompletionPiece,
  Pass,
  PassResult,
  PretrainedPredictor,
  QueueState,
  TrainedWeights,
  Work,
} from '../types.ts';
import type { PretrainedWorkerOptions, Result } from './protocol.ts';
import { PretrainedThread, type PretrainedThreadOptions, startPretrainedWorker } from './thread.ts';

/** Limits for what is being computed or waits, over all models. */
const MAX_OPEN = { inputs: 8192, completions: 64 } as const;
/** The share of the memory for the activations of `keptSequences`. */
const KEPT_SHARE = 1 / 16;

/** The completions of all models. */
export interface Load extends QueueState {
  readonly running: number;
  /** Further ones are refused while this many run or wait. */
  readonly capacity: number;
}

/** Computes the layers for one job, outside of the worker. */
export interface Passes {
  readonly run: (pass: Pass) => Promise<PassResult>;
  end(): void;
}

export interface PretrainedCacheOptions extends Omit<PretrainedWorkerOptions, 'memoryLimit'>, PretrainedThreadOptions {
  /** Bytes. Default: the limit of the container. */
  readonly memoryLimit?: number | undefined;
  readonly sidecarQueue?: (() => QueueState | undefined) | undefined;
  readonly startWorker?: (options: PretrainedWorkerOptions) => WorkerHandle;
}

/**
 * The pretrained models of a process, in one worker thread. It is not that of ModelCache, whose answers must not wait for a transformer.
 * The thread runs only while a model is loaded; after a crash the next call starts another.
 */
export class PretrainedCache {
  /** The prefixes of the pipelines that this process drives. Those of other models are in the worker. */
  readonly keptSequences: PrefixCache<KeptSequence>;
  readonly #options: PretrainedCacheOptions & PretrainedWorkerOptions;
  readonly #open = { inputs: 0, completions: 0 };
  #thread: PretrainedThread | undefined;
  #nextId = 0;
  #isClosed = false;

  constructor(options: PretrainedCacheOptions) {
    const { memoryLimit = Math.min(process.constrainedMemory() || totalmem(), totalmem()) } = options;
    this.#options = { ...options, memoryLimit };
    this.keptSequences = new PrefixCache(() => options.clock.monotonic());
  }

  get load(): Load {
    const open = this.#open.completions;
    const [own, other] = open > 0 ? [this.#thread?.queue, this.#options.sidecarQueue?.()] : [];
    const waiting = Math.min(open, (own?.waiting ?? 0) + (other?.waiting ?? 0));
    const cacheUsage = Math.max(own?.cacheUsage ?? 0, other?.cacheUsage ?? 0);
    return { running: open - waiting, waiting, capacity: MAX_OPEN.completions, cacheUsage };
  }

  /** See Engine.predictor. @param passesOfJob needed with `use.pipeline` and `use.isInSidecar` */
  predictor(use: BaseUse, trained?: TrainedWeights, passesOfJob?: () => Passes): PretrainedPredictor {
    if (trained !== undefined && use.output === 'embeddings' && trained.description.task !== 'embedding')
      headOf(trained.description, trained.tensors);
    const weights = this.#nextId++;
    let isUnloaded = false;
    const hold = (thread: PretrainedThread): void => {
      // The tensors are copied, since the next thread needs them too.
      if (!thread.held.has(weights)) thread.send({ kind: 'hold', weights, use, ...(trained && { trained }) });
      thread.held.add(weights);
    };
    // This keeps the base loaded when the weights that these replace are unloaded.
    if (this.#thread !== undefined) hold(this.#thread);
    const unload = (): void => {
      isUnloaded = true;
      if (this.#thread?.held.delete(weights) === true) this.#thread.send({ kind: 'drop', weights });
    };
    const run = async <T>(work: Work, signal?: AbortSignal, onPiece?: (piece: Result) => void): Promise<T> => {
      const thread = this.#running();
      hold(thread);
      const passes = passesOfJob?.();
      const result = thread.run(weights, work, signal, onPiece, passes?.run).finally(() => passes?.end());
      // A request may have chosen these weights just before they were replaced.
      if (isUnloaded) unload();
      return (await result) as T;
    };
    return {
      load: () => run({ kind: 'load' }),
      encode: (inputs, { signal, tokenization }) =>
        this.#admitted('inputs', inputs.length, () => run({ kind: 'encode', inputs, tokenization }, signal)),
      generate: (request, onPiece, { signal, tokenization }) =>
        this.#admitted('completions', 1, () =>
          run({ kind: 'generate', request, tokenization }, signal, (piece) => onPiece(piece as CompletionPiece)),
        ),
      tokenize: (request, { signal }) => this.#admitted('inputs', 1, () => run({ kind: 'tokenize', request }, signal)),
      unload,
    };
  }

  /** Frees the prefixes that are old or do not fit any more. Call it regularly. */
  trim(): void {
    this.keptSequences.expire(this.#thread?.held ?? new Set());
    this.keptSequences.shrink(() => KEPT_SHARE * this.#options.memoryLimit);
    this.#thread?.send({ kind: 'trim' });
  }

  /** Stops the thread if nothing is loaded, to free its memory. */
  async stopIfIdle(): Promise<void> {
    if (this.#thread?.isIdle === true) await this.#stop();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#stop();
  }

  async #admitted<T>(what: keyof typeof MAX_OPEN, count: number, work: () => Promise<T>): Promise<T> {
    if (this.#open[what] + count > MAX_OPEN[what]) {
      throw new OverloadedError(
        `This validator has ${this.#open[what]} open ${what}, and takes at most ${MAX_OPEN[what]}. Send fewer at a time, or add validators.`,
      );
    }
    this.#open[what] += count;
    try {
      return await work();
    } finally {
      this.#open[what] -= count;
    }
  }

  #running(): PretrainedThread {
    if (this.#isClosed) throw new InferenceUnavailableError('The worker for pretrained models was closed.');
    const { backend, memoryLimit, startWorker = startPretrainedWorker } = this.#options;
    if (this.#thread === undefined || this.#thread.isStopped)
      this.#thread = new PretrainedThread(startWorker({ backend, memoryLimit }), this.#options);
    return this.#thread;
  }

  async #stop(): Promise<void> {
    const thread = this.#thread;
    this.#thread = undefined;
    await thread?.close();
  }
}
