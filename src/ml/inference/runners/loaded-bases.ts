import type { Device, Executor } from '../../graph/index.ts';
import { loadOptionsOf } from '../../learning/compute.ts';
import {
  type Decoder,
  type Encoder,
  type LoadModelOptions,
  loadDecoder,
  loadEncoder,
  memoryFor,
  PretrainedError,
} from '../../pretrained/index.ts';
import { OverloadedError } from '../errors.ts';
import type { BaseUse } from '../types.ts';
import { type OpenDecoder, type OpenEncoder, openBase } from './runner.ts';
import { loadedLora } from './shared-base.ts';

const MIB = 2 ** 20;
/** The key-value caches together get this, which is part of what `memoryFor` allows for, */
const MIN_CACHE_BYTES = 48 * MIB;
/** and this share of the memory that is left. The rest is for activations, and for what else grows meanwhile. */
const CACHE_SHARE = 0.75;
/** On a GPU they get this share of what the weights leave, since a step has the cache of its sequence twice. */
const DEVICE_CACHE_SHARE = 0.5;
/** An answer is signed only if this many copies have given it. */
const SIGNING_COPIES = 2;

export type LoadedEncoder = OpenEncoder & { readonly session: Encoder };
export type LoadedDecoder = OpenDecoder & { readonly session: Decoder };
type Loaded = LoadedEncoder | LoadedDecoder;

function keyOf(use: BaseUse): string {
  const { base, output, quantize, isExact = false, copy = 0 } = use;
  const lora = loadedLora(use);
  return JSON.stringify([base.cid, output, quantize, lora?.rank, lora?.alpha, lora?.targetModules, isExact, copy]);
}

/** Exact arithmetic has an executor of its own, and so its own copies of a base. */
type Arithmetic = 'ordinary' | 'exact';

interface Entry {
  readonly arithmetic: Arithmetic;
  readonly loading: Promise<Loaded>;
  loaded?: Loaded;
  weightBytes: number;
  /** Jobs that use it now. */
  users: number;
}

/** Limits for all key-value caches together. */
export interface CacheBytes {
  /** Beside the loaded bases. */
  readonly most: number;
  /** Beside all that the process and the machine use at the moment. */
  readonly now: number;
}

export interface LoadedBasesOptions {
  readonly executor: (isExact: boolean) => Promise<Executor>;
  /** Bytes that the whole process may use. */
  readonly memoryLimit: number;
  /** Bytes that the whole process uses now, also for training. */
  readonly usedBytes: () => number;
  /** Bytes that the machine has left, if that is known. Validators without a limit may share one. */
  readonly freeBytes?: (() => number) | undefined;
}

/** The encoders and decoders of the worker. One that no job uses is unloaded when another needs its memory. */
export class LoadedBases {
  readonly #options: LoadedBasesOptions;
  readonly #onChange: () => void;
  /** Least recently used first. */
  readonly #entries = new Map<string, Entry>();
  /** Loads take turns, so that each knows how much memory the others have taken. */
  #lastLoad: Promise<unknown> = Promise.resolve();
  /** The most that was loaded at once. WebAssembly keeps the memory of unloaded weights, and uses it for the next. */
  readonly #mostWeightBytes: Record<Arithmetic, number> = { ordinary: 0, exact: 0 };
  /** The sizes of the ordinary copies that were loaded and may be needed again. */
  readonly #ordinaryBytes = new Map<string, number>();
  #deviceMemory: Device['memory'];

  /** @param onChange called before a base is loaded or unloaded */
  constructor(options: LoadedBasesOptions, onChange: () => void) {
    this.#onChange = onChange;
    this.#options = options;
  }

  /** @param allocated the bytes that the key-value caches take now */
  cacheBytes(allocated: number): CacheBytes {
    const { memoryLimit, usedBytes, freeBytes } = this.#options;
    const free = Math.min(memoryLimit - usedBytes(), freeBytes?.() ?? Infinity);
    const limitFor = (left: number): number => MIN_CACHE_BYTES + CACHE_SHARE * Math.max(0, left);
    const onDevice = MIN_CACHE_BYTES + DEVICE_CACHE_SHARE * (this.#deviceMemory?.freeBytes() ?? Infinity);
    const most = Math.min(limitFor(this.#remaining()), onDevice);
    return { most, now: Math.min(most, limitFor(free + allocated - MIN_CACHE_BYTES)) };
  }

  /** Runs `job` with a base, which is loaded if necessary, and kept meanwhile. @throws PretrainedError, OverloadedError */
  async using<T>(use: BaseUse, job: (loaded: Loaded) => Promise<T>): Promise<T> {
    const arithmetic = use.isExact === true ? 'exact' : 'ordinary';
    const key = keyOf(use);
    const entry = this.#entries.get(key) ?? this.#begin(use, arithmetic);
    this.#entries.delete(key);
    this.#entries.set(key, entry);
    entry.users += 1;
    try {
      return await job(await entry.loading);
    } finally {
      entry.users -= 1;
      if (entry.loaded === undefined && this.#entries.get(key) === entry) this.#entries.delete(key);
    }
  }

  /** Unloads the other bases, unless a job uses them. */
  keepOnly(uses: readonly BaseUse[]): void {
    const keys = new Set(uses.map(keyOf));
    for (const [key, entry] of this.#entries) if (!keys.has(key)) this.#unload(key, entry);
    const ordinary = new Set(uses.map((use) => keyOf({ ...use, isExact: false })));
    for (const key of this.#ordinaryBytes.keys()) if (!ordinary.has(key)) this.#ordinaryBytes.delete(key);
  }

  #begin(use: BaseUse, arithmetic: Arithmetic): Entry {
    const loading = this.#lastLoad.then(async () => {
      const executor = await this.#options.executor(arithmetic === 'exact');
      const counting: Executor = {
        ...executor,
        // It is called only for a model that fits into the limit alone. So one that never fits unloads no other.
        load: async (graph, options) => {
          this.#makeRoom(entry, executor.weightBytes(graph, options), use);
          const memory = executor.device?.memory;
          if (memory !== undefined) this.#makeRoomOnDevice(memory, memory.weightBytes(graph, options));
          return executor.load(graph, { ...options, isUnshared: arithmetic === 'exact' });
        },
      };
      const { memoryLimit } = this.#options;
      entry.loaded = await load(use, { ...loadOptionsOf(counting, use.base, use.quantize), memoryLimit });
      return entry.loaded;
    });
    const entry: Entry = { arithmetic, loading, weightBytes: 0, users: 0 };
    // The jobs that wait for it get the error.
    this.#lastLoad = loading.catch(() => {
      entry.weightBytes = 0;
    });
    return entry;
  }

  #makeRoom(own: Entry, bytes: number, use: BaseUse): void {
    const { copy = 0 } = use;
    const { memoryLimit, usedBytes } = this.#options;
    const { arithmetic } = own;
    // WebAssembly never returns memory, so one request for a receipt could otherwise end all ordinary answers.
    const reserved = arithmetic === 'exact' ? Math.max(0, ...this.#ordinaryBytes.values()) : 0;
    // Copies that had to take turns would be loaded again for every answer.
    if (memoryFor(reserved + (copy + 1) * bytes) > memoryLimit)
      throw noRoomForExact(memoryFor(reserved + SIGNING_COPIES * bytes), memoryLimit);
    own.weightBytes = bytes;
    this.#onChange();
    const used = usedBytes();
    const growth = (): number => Math.max(0, this.#weightBytes(arithmetic) - this.#mostWeightBytes[arithmetic]);
    const mayGrow = (): boolean =>
      used + growth() <= memoryLimit && memoryFor(reserved + this.#weightBytes(arithmetic)) <= memoryLimit;
    const fits = (): boolean => this.#remaining() >= 0 && (growth() === 0 || mayGrow());
    for (const [key, entry] of this.#entries) if (!fits()) this.#unload(key, entry);
    if (fits()) {
      this.#mostWeightBytes[arithmetic] += growth();
      if (arithmetic === 'ordinary') this.#ordinaryBytes.set(keyOf(use), bytes);
      return;
    }
    if ([...this.#entries.values()].some(({ loaded }) => loaded !== undefined)) {
      throw new OverloadedError(
        'Another model is using the memory that this one needs. Try again later, or raise resources.requests.memory and resources.limits.memory of the validators.',
      );
    }
    const needed = Math.ceil((used + memoryFor(bytes) - memoryFor(0)) / MIB / 64) * 64;
    throw new PretrainedError(
      'InsufficientMemory',
      `The model cannot be served, since the validator already uses ${Math.ceil(used / MIB)}Mi of ${Math.floor(memoryLimit / MIB)}Mi. ` +
        `Set resources.requests.memory and resources.limits.memory of the validators to at least ${needed}Mi.`,
    );
  }

  #makeRoomOnDevice(memory: NonNullable<Device['memory']>, bytes: number): void {
    this.#deviceMemory = memory;
    if (bytes > memory.totalBytes) return;
    for (const [key, entry] of this.#entries)
      if (entry.arithmetic === 'ordinary' && bytes > memory.freeBytes()) this.#unload(key, entry);
  }

  #weightBytes(arithmetic: Arithmetic): number {
    return [...this.#entries.values()].reduce(
      (sum, entry) => sum + (entry.arithmetic === arithmetic ? entry.weightBytes : 0),
      0,
    );
  }

  #remaining(): number {
    const exact = Math.max(this.#weightBytes('exact'), this.#mostWeightBytes.exact);
    return this.#options.memoryLimit - memoryFor(this.#weightBytes('ordinary') + exact);
  }

  #unload(key: string, { users, loaded }: Entry): void {
    if (users > 0) return;
    this.#onChange();
    loaded?.session.dispose();
    this.#entries.delete(key);
  }
}

const noRoomForExact = (needed: number, limit: number): PretrainedError =>
  new PretrainedError(
    'InsufficientMemory',
    `Receipts need ${SIGNING_COPIES} copies of the model of their own, which do not fit into the memory limit of ${Math.floor(limit / MIB)}Mi. ` +
      `Set resources.requests.memory and resources.limits.memory of the validators to at least ${Math.ceil(needed / MIB / 64) * 64}Mi.`,
  );

async function load(use: BaseUse, options: LoadModelOptions): Promise<Loaded> {
  const base = await openBase(use);
  const lora = loadedLora(use);
  const adapted = { ...options, ...(lora && { lora }) };
  if (base.kind === 'decoder') return { ...base, session: await loadDecoder(base.model, adapted) };
  const output = use.output === 'logits' ? 'logits' : 'embeddings';
  return { ...base, session: await loadEncoder(base.model, { ...adapted, output }) };
}
