import type { Clock, Log } from '../../../lib/base/index.ts';
import type { WorkerHandle } from '../../../lib/threads/index.ts';
import { BadInputError, featuresOf, type Instance, overflowMessage } from '../../data/index.ts';
import type { BackendName, ModelDescription } from '../../learning/index.ts';
import { vocabularyOf } from '../../learning/index.ts';
import { InferenceUnavailableError, NoMemoryError } from '../errors.ts';
import { InferenceThread, startInferenceWorker } from './inference-thread.ts';
import type { InferenceWorkerOptions, Weights } from './protocol.ts';

const mib = 1024 * 1024;
/** Limits of the cache. Weights that are larger than this are loaded alone. */
const MAX_LOADED = 128;
const MAX_LOADED_BYTES = 96 * mib;
/** Measured: the memory of the thread, and what building a model needs for a moment, in multiples of its weights. */
const THREAD_BYTES = 56 * mib;
const BUILD_FACTOR = 4;
/** Limits for the numbers of one request, and of all that wait for the worker. */
const MAX_FEATURES = 16 * mib;
const MAX_OUTPUTS = 4 * mib;

/** Weights that are loaded in the inference worker. */
export interface Predictor {
  readonly description: ModelDescription;
  /** False after `unload`, after it was evicted, and after the worker has stopped. */
  readonly isLoaded: boolean;
  /**
   * One prediction for each instance.
   * @param options with `isExact`, the same weights and instances give the same bits on every machine
   * @throws BadInputError, InferenceUnavailableError
   */
  predict(instances: readonly Instance[], options?: { readonly isExact?: boolean }): Promise<number[][]>;
  /** Requests that were made before are still answered. */
  unload(): void;
}

export interface ModelCacheOptions {
  /** The only backend to use. Default: the best that loads. */
  readonly backend?: BackendName | undefined;
  readonly clock: Clock;
  readonly log: Log;
  readonly maxBytes?: number;
  /** Bytes that the process can still use. Default: up to the memory limit of its container. */
  readonly freeBytes?: () => number;
  readonly startWorker?: (options: InferenceWorkerOptions) => WorkerHandle;
}

/**
 * The loaded weights of all models of a process, in one worker thread. The thread runs only while weights are loaded; after a crash the next
 * `load` starts another. If the cache is full, the least recently used weights are evicted.
 */
export class ModelCache {
  readonly #options: ModelCacheOptions;
  /** Sizes in bytes by id, least recently used first. Includes weights that are being loaded. */
  readonly #entries = new Map<number, number>();
  readonly #pending = { calls: 0, features: 0, outputs: 0 };
  #thread: InferenceThread | undefined;
  /** Receipts need two exact copies at once, so the next one for this model does not evict it. */
  #lastExact: { readonly name: string; readonly id: number } | undefined;
  #nextId = 0;
  #isClosed = false;

  constructor(options: ModelCacheOptions) {
    this.#options = options;
  }

  /** @throws ModelError if the tensors do not fit the description; InferenceUnavailableError */
  async load(weights: Weights): Promise<Predictor> {
    if (this.#isClosed) throw new InferenceUnavailableError('The inference worker was closed.');
    const { name, description } = weights;
    const bytes = weights.tensors.reduce((sum, { data }) => sum + data.byteLength, 0);
    const shape = {
      model: name,
      columns: description.columns,
      vocabulary: vocabularyOf(description.architecture),
      schema: description.schema,
    };
    const isTwin = weights.isExact === true && this.#lastExact?.name === name;
    const inTheWay = this.#inTheWayOf(bytes, isTwin ? this.#lastExact?.id : undefined);
    // A served version is tried again and again. If it cannot fit anyway, it must not evict the others each time.
    this.#checkMemory(bytes, totalOf(inTheWay));
    for (const id of inTheWay.keys()) this.#unload(id);
    this.#checkMemory(bytes);
    const id = this.#nextId++;
    if (weights.isExact === true) this.#lastExact = { name, id };
    const entries = this.#entries.set(id, bytes);
    this.#thread ??= this.#start();
    await this.#thread.call({ kind: 'load', id, ...weights }).catch((error: unknown) => {
      entries.delete(id);
      throw error;
    });
    return {
      description,
      get isLoaded() {
        return entries.has(id);
      },
      predict: async (instances, { isExact = false } = {}) => {
        if (isExact && weights.isExact !== true) this.#reserveCopy(id, bytes);
        return this.#predict(id, instances, shape, Math.max(1, description.classes), isExact);
      },
      unload: () => this.#unload(id),
    };
  }

  /** Starts the thread ahead of the first weights, if there is memory to spare. It runs until `stopIfIdle`. */
  warmUp(): void {
    if (this.#isClosed || (this.#options.freeBytes ?? freeInContainer)() < 2 * THREAD_BYTES) return;
    this.#thread ??= this.#start();
  }

  /** Stops the thread if nothing is loaded, to free its memory. */
  async stopIfIdle(): Promise<void> {
    if (this.#entries.size === 0 && this.#pending.calls === 0) await this.#stop();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#stop();
  }

  async #predict(
    id: number,
    instances: readonly Instance[],
    shape: Parameters<typeof featuresOf>[1],
    units: number,
    isExact: boolean,
  ): Promise<number[][]> {
    const maxRows = Math.floor(Math.min(MAX_FEATURES / shape.columns, MAX_OUTPUTS / units));
    const rows = instances.length;
    if (rows > maxRows) {
      throw new BadInputError(`${rows} instances are too many for model ${shape.model}: send at most ${maxRows}.`);
    }
    const bytes = this.#entries.get(id);
    if (bytes === undefined || this.#thread === undefined) {
      throw new InferenceUnavailableError(`The weights of model ${shape.model} are being loaded again.`);
    }
    const pending = this.#pending;
    if (pending.features + rows * shape.columns > MAX_FEATURES || pending.outputs + rows * units > MAX_OUTPUTS) {
      throw new InferenceUnavailableError('Too many instances are waiting for predictions.');
    }
    const features = featuresOf(instances, shape);
    this.#entries.delete(id);
    this.#entries.set(id, bytes);
    const count = (sign: number): void => {
      pending.calls += sign;
      pending.features += sign * features.length;
      pending.outputs += sign * rows * units;
    };
    count(1);
    try {
      const { predictions = [] } = await this.#thread.call({ kind: 'predict', id, features, isExact });
      return predictions.map((prediction, i) => {
        if (prediction === undefined) throw new BadInputError(overflowMessage(i, shape));
        return prediction;
      });
    } finally {
      count(-1);
    }
  }

  /** Counts the second copy of the weights, which the first exact prediction makes. */
  #reserveCopy(id: number, bytes: number): void {
    if (this.#entries.get(id) !== bytes) return;
    this.#checkMemory(bytes);
    this.#entries.set(id, 2 * bytes);
  }

  /**
   * A request must not get the pod killed, which would stop its training and its votes too.
   * @param evictedBytes what an eviction would free at best
   */
  #checkMemory(bytes: number, evictedBytes = 0): void {
    const free = (this.#options.freeBytes ?? freeInContainer)() + evictedBytes;
    const needed = BUILD_FACTOR * bytes + (this.#thread === undefined ? THREAD_BYTES : 0);
    if (needed <= free) return;
    throw new NoMemoryError(
      `Loading the weights needs ${Math.ceil(needed / mib)} MiB of memory, more than is free. Raise resources.requests.memory and resources.limits.memory of the fleet.`,
    );
  }

  /** The entries that must be evicted to make room for weights of this size. */
  #inTheWayOf(bytes: number, spared: number | undefined): ReadonlyMap<number, number> {
    const { maxBytes = MAX_LOADED_BYTES } = this.#options;
    const evicted = new Map<number, number>();
    let total = totalOf(this.#entries) + bytes;
    for (const [id, size] of this.#entries) {
      if (total <= maxBytes && this.#entries.size - evicted.size < MAX_LOADED) break;
      if (id === spared) continue;
      evicted.set(id, size);
      total -= size;
    }
    return evicted;
  }

  #unload(id: number): void {
    // It fails only if the worker has stopped, which unloads everything.
    if (this.#entries.delete(id)) this.#thread?.call({ kind: 'unload', id }).catch(() => undefined);
  }

  #start(): InferenceThread {
    const { backend, clock, log, startWorker = startInferenceWorker } = this.#options;
    return new InferenceThread(startWorker({ backend }), clock, (error) => {
      log.error({ err: error }, 'the inference worker stopped; the next request starts another');
      this.#thread = undefined;
      this.#entries.clear();
    });
  }

  async #stop(): Promise<void> {
    const thread = this.#thread;
    this.#thread = undefined;
    this.#entries.clear();
    await thread?.close();
  }
}

const totalOf = (sizes: ReadonlyMap<number, number>): number =>
  [...sizes.values()].reduce((sum, size) => sum + size, 0);

/** Not `process.availableMemory`, which counts the page cache as used. */
const freeInContainer = (): number =>
  (process.constrainedMemory() || Number.POSITIVE_INFINITY) - process.memoryUsage.rss();
