import { aborted } from '../../base/index.ts';
import type { Written } from '../client/calls.ts';
import { type AnyKind, apiVersionOf, type Kind, kindText } from '../objects/kinds.ts';
import { type Existing, type KubeObject, type Selector, selects } from '../objects/objects.ts';
import type { IndexFunction } from './indexes.ts';
import { Reflector, type ReflectorOptions } from './reflector.ts';
import { type ReadStore, Store } from './store.ts';

/** Which objects of a kind are watched, and how they are cached. */
export interface WatchDeclaration<T extends KubeObject> {
  readonly selector?: Selector | undefined;
  readonly trim?: ((object: Existing<T>) => Existing<T>) | undefined;
  readonly indexes?: Readonly<Record<string, IndexFunction<T>>> | undefined;
  /** The kind may be missing in the cluster. Its cache is empty until it is installed. The first declaration decides. */
  readonly isOptional?: boolean | undefined;
}

/** The caches that a reconcile can read. */
export interface Stores {
  /** @throws TypeError when no controller declared the kind (with this selector). */
  of<T extends KubeObject>(kind: Kind<T>, selector?: Selector): ReadStore<T>;
}

export interface CachesOptions
  extends Pick<
    ReflectorOptions<KubeObject>,
    'client' | 'clock' | 'random' | 'log' | 'timeoutSeconds' | 'idleMs' | 'behindMs'
  > {
  /** Default: all namespaces. Cluster-scoped kinds are always watched as a whole. */
  readonly namespaces?: readonly string[] | undefined;
  readonly onRestart?: ((kind: AnyKind, why: 'list' | 'resume') => void) | undefined;
}

interface Cache {
  readonly kind: AnyKind;
  readonly selector: Selector | undefined;
  readonly store: Store<KubeObject>;
  readonly watchers: readonly Reflector<KubeObject>[];
}

/** The caches of all kinds. There is one watch and one store for each kind and selector, shared by all controllers. */
export class Caches implements Stores {
  readonly #options: CachesOptions;
  readonly #caches = new Map<string, Cache>();
  #running: { readonly signal: AbortSignal; readonly watchers: Set<Promise<void>> } | undefined;

  constructor(options: CachesOptions) {
    this.#options = options;
  }

  /**
   * Declares that a kind is watched. A second declaration of the same kind and selector adds its indexes. Objects are
   * trimmed only if all declarations use the same function.
   */
  declare<T extends KubeObject>(kind: Kind<T>, declaration: WatchDeclaration<T> = {}): Store<T> {
    const name = cacheName(kind, declaration.selector);
    const present = this.#caches.get(name);
    if (present !== undefined) {
      const store = present.store as unknown as Store<T>;
      store.shareTrim(declaration.trim);
      for (const [index, of] of Object.entries(declaration.indexes ?? {})) store.addIndex(index, of);
      return store;
    }
    const namespaces = kind.namespaced ? (this.#options.namespaces ?? ['']) : [''];
    const store = new Store<T>({ ...declaration, namespaces });
    const watchers = namespaces.map(
      (namespace) =>
        new Reflector<T>({
          ...this.#options,
          kind,
          namespace,
          selector: declaration.selector,
          isOptional: declaration.isOptional,
          trim: (object) => store.trimmed(object),
          onDelta: (delta) => store.feed(delta, namespace),
          onRestart: (why) => this.#options.onRestart?.(kind, why),
        }),
    );
    const cache = { kind, selector: declaration.selector, store, watchers } as unknown as Cache;
    this.#caches.set(name, cache);
    if (this.#running !== undefined) this.#start(cache, this.#running);
    return store;
  }

  of<T extends KubeObject>(kind: Kind<T>, selector?: Selector): Store<T> {
    const exact = this.#caches.get(cacheName(kind, selector));
    const found =
      exact ??
      (selector === undefined ? [...this.#caches.values()].find((cache) => same(cache.kind, kind)) : undefined);
    if (found === undefined) {
      throw new TypeError(`${kindText(kind)} is not watched: declare it on the controller with .owns() or .watches()`);
    }
    return found.store as unknown as Store<T>;
  }

  /**
   * The store that contains `object` once it exists. `whole`: the store has all objects of the kind in the watched
   * namespaces, so an object that is not in it does not exist.
   * @throws TypeError if no watch covers the object
   */
  covering<T extends KubeObject>(kind: Kind<T>, object: T): { readonly store: ReadStore<T>; readonly whole: boolean } {
    const ofKind = [...this.#caches.values()].filter((cache) => same(cache.kind, kind));
    const whole = ofKind.find((cache) => cache.selector === undefined);
    const found = whole ?? ofKind.find((cache) => selects(cache.selector ?? {}, object));
    if (found === undefined) {
      throw new TypeError(
        ofKind.length === 0
          ? `${kindText(kind)} is not watched: declare it on the controller with .owns() or .watches()`
          : `no watch of ${kindText(kind)} covers "${object.metadata.name}": its labels are outside of every declared selector`,
      );
    }
    return { store: found.store as unknown as Store<T>, whole: whole !== undefined };
  }

  /** Every store, so that tests can compare it with the server. */
  all(): readonly Omit<Cache, 'watchers'>[] {
    return [...this.#caches.values()];
  }

  /** Runs all watches until the signal is aborted. Resolves when they have ended. */
  async run(signal: AbortSignal): Promise<void> {
    const running = { signal, watchers: new Set<Promise<void>>() };
    this.#running = running;
    for (const cache of this.#caches.values()) this.#start(cache, running);
    await aborted(signal);
    await Promise.all(running.watchers);
    this.#running = undefined;
  }

  async whenSynced(signal: AbortSignal): Promise<void> {
    await Promise.all([...this.#caches.values()].map((cache) => cache.store.whenSynced(signal)));
  }

  get hasSynced(): boolean {
    return [...this.#caches.values()].every((cache) => cache.store.hasSynced);
  }

  /** Watches that have received nothing for longer than `ms`, with the reason if it is known. */
  stuck(ms: number): readonly string[] {
    const now = this.#options.clock.monotonic();
    const stuck: string[] = [];
    for (const { kind, watchers } of this.#caches.values()) {
      for (const watcher of watchers) {
        const silence = now - watcher.lastProgressAt;
        if (silence > ms) {
          stuck.push(
            `watch of ${kindText(kind)}: nothing heard for ${Math.round(silence / 1000)} s${watcher.problem === undefined ? '' : ` (${watcher.problem})`}`,
          );
        }
      }
    }
    return stuck;
  }

  /** Kinds that have not been listed yet, with the reason if it is known. */
  unsynced(): readonly string[] {
    const missing: string[] = [];
    for (const { kind, store, watchers } of this.#caches.values()) {
      if (store.hasSynced) continue;
      const problem = watchers.find((watcher) => watcher.problem !== undefined)?.problem;
      missing.push(`${kindText(kind)} is not listed yet${problem === undefined ? '' : ` (${problem})`}`);
    }
    return missing;
  }

  /** Number of cached objects by kind. */
  sizes(): ReadonlyMap<string, number> {
    const sizes = new Map<string, number>();
    for (const { kind, store } of this.#caches.values()) {
      sizes.set(kindText(kind), (sizes.get(kindText(kind)) ?? 0) + store.size);
    }
    return sizes;
  }

  /** Updates the caches with the result of a write by this process. */
  recordWrite(written: Written): void {
    for (const cache of this.#caches.values()) {
      if (!same(cache.kind, written.kind)) continue;
      if (written.type === 'stored') cache.store.recordWrite(written.object);
      else cache.store.recordDeletion(written.key, written.uid);
    }
  }

  #start(cache: Cache, running: { readonly signal: AbortSignal; readonly watchers: Set<Promise<void>> }): void {
    for (const watcher of cache.watchers) running.watchers.add(watcher.run(running.signal));
  }
}

function same(a: AnyKind, b: AnyKind): boolean {
  return a.kind === b.kind && apiVersionOf(a) === apiVersionOf(b);
}

function cacheName(kind: AnyKind, selector: Selector | undefined): string {
  const sorted = (of: Readonly<Record<string, string>> | undefined) => Object.entries(of ?? {}).sort();
  return JSON.stringify([apiVersionOf(kind), kind.kind, sorted(selector?.labels), sorted(selector?.fields)]);
}
