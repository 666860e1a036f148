import { REASONS } from '../../api/index.ts';
import { backoffMs, type Clock, deadline, errorMessage, type Log } from '../../lib/base/index.ts';
import type { Weights } from '../../lib/codec/index.ts';
import { type Manifest, updatesOf } from '../../network/chunks/index.ts';
import { BaseUnusableError, NoMemoryError, type TrainedWeights } from '../inference/index.ts';
import { descriptionOf, type ModelDescription } from '../learning/index.ts';
import type { Servable, VersionId, VersionName, VersionStore } from './types.ts';

/** Time limit for fetching the chunks of a version. What has arrived is not lost for the next attempt. */
const READ_MS = 120_000;
const BACKOFF_MS = 500;
const MAX_BACKOFF_MS = 10_000;

/** A version as it was read. */
export interface ReadVersion extends Weights {
  readonly version: Extract<VersionName, VersionId>;
  readonly manifest: Manifest;
}

/** The same of a model that validators compute themselves. */
export interface StoredWeights extends ReadVersion, TrainedWeights {
  /** Another copy, from the chunks. */
  readAgain(): Promise<StoredWeights>;
}

export interface LoadedVersion {
  readonly servable: Servable;
  /** False once it was evicted. */
  isLoaded(): boolean;
  unload(): void;
}

export interface LoadedVersionsOptions {
  /** Name of the Model. */
  readonly name: string;
  readonly store: Pick<VersionStore, 'read'>;
  readonly load: (weights: StoredWeights) => LoadedVersion | Promise<LoadedVersion>;
  /** Takes the place of `load` for a model with code, whose versions describe no layers. */
  readonly loadInPod?: ((version: ReadVersion, signal: AbortSignal) => Promise<LoadedVersion>) | undefined;
  /** The description of the model in training, for manifests of format 1, which have none. */
  readonly presentDescription: () => ModelDescription | undefined;
  /** Called when an attempt to load a version is over. */
  readonly onLoaded?: () => void;
  readonly clock: Clock;
  readonly log: Log;
}

/** Why an attempt to load a version failed. */
export interface LoadFailure {
  readonly message: string;
  /** For the Model's status, if the fault is with this validator's memory or engine. */
  readonly reason: string | undefined;
}

interface Entry {
  readonly dropped: AbortController;
  usedAt: number;
  loaded?: LoadedVersion | undefined;
  loading?: Promise<void> | undefined;
  /** The last failure. It stays during the next attempt. */
  failure?: (LoadFailure & { readonly count: number; readonly retryAt: number }) | undefined;
}

/** The certified versions of one model that are loaded, being loaded, or have failed to load. */
export class LoadedVersions {
  readonly #options: LoadedVersionsOptions;
  readonly #entries = new Map<string, Entry>();

  constructor(options: LoadedVersionsOptions) {
    this.#options = options;
  }

  /** Number of versions that are being loaded. */
  get loading(): number {
    return [...this.#entries.values()].filter(({ loading }) => loading !== undefined).length;
  }

  isLoading(cid: string): boolean {
    return this.#entries.get(cid)?.loading !== undefined;
  }

  /** Whether the last attempt has succeeded, also if the version was evicted since. */
  wasLoaded(cid: string): boolean {
    return this.#entries.get(cid)?.loaded !== undefined;
  }

  get(cid: string): Servable | undefined {
    const entry = this.#entries.get(cid);
    if (entry?.loaded?.isLoaded() !== true) return undefined;
    entry.usedAt = this.#options.clock.monotonic();
    return entry.loaded.servable;
  }

  /** Why the last attempt to load a version failed. */
  failure(cid: string): LoadFailure | undefined {
    return this.#entries.get(cid)?.failure;
  }

  /** Loads a version, unless it is loaded or has just failed. Resolves when the attempt is over, and never rejects. */
  load(version: VersionId): Promise<void> {
    const now = this.#options.clock.monotonic();
    const entry = this.#entries.get(version.cid) ?? { dropped: new AbortController(), usedAt: now };
    this.#entries.set(version.cid, entry);
    entry.usedAt = now;
    if (entry.loaded?.isLoaded() === true || now < (entry.failure?.retryAt ?? now)) return Promise.resolve();
    entry.loading ??= this.#attempt(version, entry).finally(() => {
      entry.loading = undefined;
      this.#options.onLoaded?.();
    });
    return entry.loading;
  }

  /** Unloads the versions for which `isUnused` is true, and stops loading them. */
  drop(isUnused: (cid: string, idleMs: number) => boolean): void {
    const now = this.#options.clock.monotonic();
    for (const [cid, entry] of this.#entries) {
      if (!isUnused(cid, now - entry.usedAt)) continue;
      entry.dropped.abort();
      entry.loaded?.unload();
      this.#entries.delete(cid);
    }
  }

  /** Forgets the versions that were loaded and no longer are. */
  dropEvicted(onDropped: (cid: string) => void): void {
    for (const [cid, { loaded, loading }] of this.#entries) {
      if (loading !== undefined || loaded?.isLoaded() !== false) continue;
      this.drop((one) => one === cid);
      onDropped(cid);
    }
  }

  async #attempt({ cid, age }: VersionId, entry: Entry): Promise<void> {
    const { name, store, load, loadInPod, presentDescription, clock, log } = this.#options;
    const limit = deadline(clock, [entry.dropped.signal], READ_MS);
    const readBare = async (): Promise<ReadVersion> => {
      const stored = await store.read(cid, limit.signal);
      return { ...stored, version: { cid, age, updates: updatesOf(stored.manifest) } };
    };
    const read = async (): Promise<StoredWeights> => {
      const bare = await readBare();
      const description = descriptionOf(bare.manifest) ?? presentDescription();
      if (description === undefined) {
        throw new Error("it has no description of its own, and the model's data are not loaded");
      }
      return { ...bare, description, readAgain: read };
    };
    try {
      // Part of it may be left after an eviction.
      entry.loaded?.unload();
      entry.loaded = undefined;
      const loaded = await (loadInPod ? loadInPod(await readBare(), limit.signal) : load(await read()));
      if (entry.dropped.signal.aborted) return loaded.unload();
      entry.loaded = loaded;
      entry.failure = undefined;
      log.debug(loaded.servable.version, 'loaded a version for predictions');
    } catch (error) {
      if (entry.dropped.signal.aborted) return;
      const why = errorMessage(error).replace(/\.$/, '');
      const message = `Version ${age} (${cid}) of model "${name}" could not be loaded: ${why}.`;
      const count = entry.failure?.count ?? 0;
      if (entry.failure?.message !== message) log.warn({ cid, age }, message);
      const retryAt = clock.monotonic() + backoffMs(count, BACKOFF_MS, MAX_BACKOFF_MS);
      entry.failure = { message, reason: reasonOf(error), count: count + 1, retryAt };
    } finally {
      limit.done();
    }
  }
}

function reasonOf(error: unknown): string | undefined {
  if (error instanceof NoMemoryError) return REASONS.InsufficientMemory;
  return error instanceof BaseUnusableError ? error.reason : undefined;
}
