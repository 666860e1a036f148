import { headOf } from '../../learning/index.ts';
import type { Pipeline } from '../../pipeline/index.ts';
import type { WorkerHandle } from '../../threads/index.ts';
import { InferenceUnavailableError, OverloadedError } from '../errors.ts';
import { PipelinePasses } from './pipeline-passes.ts';
import type {
  BaseInfo,
  BaseUse,
  CompletionPiece,
  CompletionRequest,
  Encoded,
  Exactness,
  PretrainedWorkerOptions,
  RawInput,
  Result,
  TrainedWeights,
  Work,
} from './protocol.ts';
import { PretrainedThread, type PretrainedThreadOptions, startPretrainedWorker } from './thread.ts';

/** Limits for what is being computed or waits, over all models. */
const MAX_OPEN = { inputs: 8192, completions: 32 } as const;

/**
 * A base with the head and adapter of a version, if any. The base is loaded when a call needs it.
 * Calls throw BadInputError, OverloadedError, BaseUnusableError and InferenceUnavailableError.
 */
export interface PretrainedPredictor {
  /** Loads the base. */
  load(options?: Exactness): Promise<BaseInfo>;
  /** Embeddings, or predictions if there is a head or a classifier. */
  encode(inputs: readonly RawInput[], signal?: AbortSignal, options?: Exactness): Promise<Encoded>;
  /** Resolves with the last piece. `onPiece` gets those before it, also those without text. */
  generate(
    request: CompletionRequest,
    onPiece: (piece: CompletionPiece) => void,
    signal?: AbortSignal,
    options?: Exactness,
  ): Promise<CompletionPiece>;
  /** Frees the memory once the calls that were made before are answered. */
  unload(): void;
}

export interface PretrainedCacheOptions extends PretrainedWorkerOptions, PretrainedThreadOptions {
  /** The pipeline of a Model, by its uid. */
  readonly pipelineOf?: (uid: string) => Pipeline;
  readonly startWorker?: (options: PretrainedWorkerOptions) => WorkerHandle;
}

/**
 * The pretrained models of a process, in one worker thread. It is not that of ModelCache, whose answers must not wait for a transformer.
 * The thread runs only while a model is loaded; after a crash the next call starts another.
 */
export class PretrainedCache {
  readonly #options: PretrainedCacheOptions;
  readonly #open = { inputs: 0, completions: 0 };
  #thread: PretrainedThread | undefined;
  #nextId = 0;
  #isClosed = false;

  constructor(options: PretrainedCacheOptions) {
    this.#options = options;
  }

  /** @throws ModelError if the head does not fit the description */
  predictor(use: BaseUse, trained?: TrainedWeights): PretrainedPredictor {
    if (trained !== undefined && use.output === 'embeddings') headOf(trained.description, trained.tensors);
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
      const pipeline = use.pipeline === undefined ? undefined : this.#options.pipelineOf?.(use.pipeline);
      const passes = pipeline && new PipelinePasses(pipeline, trained?.tensors);
      const result = thread.run(weights, work, signal, onPiece, passes?.run).finally(() => passes?.end());
      // A request may have chosen these weights just before they were replaced.
      if (isUnloaded) unload();
      return (await result) as T;
    };
    return {
      load: ({ isExact } = {}) => run({ kind: 'load', isExact }),
      encode: (inputs, signal, { isExact, tokenization } = {}) =>
        this.#admitted('inputs', inputs.length, () => run({ kind: 'encode', inputs, isExact, tokenization }, signal)),
      generate: (request, onPiece, signal, { isExact, tokenization } = {}) =>
        this.#admitted('completions', 1, () =>
          run({ kind: 'generate', request, isExact, tokenization }, signal, (piece) =>
            onPiece(piece as CompletionPiece),
          ),
        ),
      unload,
    };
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
