import { untilAborted } from '../../base/index.ts';
import {
  compareVersions,
  type Existing,
  type KubeObject,
  keyOf,
  keyText,
  type ObjectKey,
  type Selector,
  selects,
} from '../objects/objects.ts';
import { addToIndex, countKeys, type Index, type IndexFunction, keysOf, removeFromIndex } from './indexes.ts';

/** A change of one object. */
export type Change<T extends KubeObject> =
  | { readonly type: 'added'; readonly object: Existing<T> }
  | { readonly type: 'updated'; readonly object: Existing<T>; readonly previous: Existing<T> }
  | { readonly type: 'deleted'; readonly object: Existing<T> };

/** An update from a reflector: a whole list, a watch event or a bookmark. */
export type Delta<T extends KubeObject> =
  | { readonly type: 'replaced'; readonly objects: readonly Existing<T>[]; readonly resourceVersion: string }
  | { readonly type: 'applied'; readonly object: Existing<T> }
  | { readonly type: 'deleted'; readonly object: Existing<T> }
  | { readonly type: 'progressed'; readonly resourceVersion: string };

export interface StoreOptions<T extends KubeObject> {
  readonly selector?: Selector | undefined;
  /** Watched namespaces, with one watch each. Default: one watch for all namespaces. */
  readonly namespaces?: readonly string[] | undefined;
  /** Removes fields that nobody reads, to save memory. `managedFields` are always removed. */
  readonly trim?: ((object: Existing<T>) => Existing<T>) | undefined;
  readonly indexes?: Readonly<Record<string, IndexFunction<T>>> | undefined;
}

/** Read access to a store. The objects are shared: never change them. */
export interface ReadStore<T extends KubeObject> {
  readonly hasSynced: boolean;
  readonly size: number;
  get(key: ObjectKey): Existing<T> | undefined;
  /** All, or those of one namespace, in no order. */
  list(namespace?: string): readonly Existing<T>[];
  /** Those with an owner reference to this uid. */
  byOwner(uid: string): readonly Existing<T>[];
  byLabel(label: string, value: string, namespace?: string): readonly Existing<T>[];
  /** @throws TypeError when there is no such index. */
  byIndex(name: string, value: string): readonly Existing<T>[];
  /** Number of objects that {@link byIndex} would return. @throws TypeError if there is no such index */
  countByIndex(name: string, value: string): number;
}

/**
 * The cached objects of one kind and selector. A watch updates them, and writes by this process do so even earlier.
 *
 * Guarantees:
 * - Listeners are notified of each version of an object once.
 * - 'replaced' replaces all objects in one step, and reports those that have disappeared as deleted.
 * - An object that was deleted and created again (with another uid) is reported as deleted, then as added.
 * - After `recordWrite`, the store never falls behind that write. Older events of the object are ignored until the watch has caught up.
 * - A 'replaced' that is older than earlier events means that the server was restored to an older state. Then only it counts.
 *
 * Assumes that versions of a kind are ordered (see compareVersions), and that the events of one watch come in that order.
 */
export class Store<T extends KubeObject> implements ReadStore<T> {
  readonly #options: StoreOptions<T>;
  #trim: StoreOptions<T>['trim'];
  readonly #objects = new Map<string, Existing<T>>();
  readonly #indexes = new Map<string, Index<T>>();
  readonly #listeners = new Set<(change: Change<T>) => void>();
  /** Writes by this process that the watch has not shown yet. */
  readonly #pendingWrites = new Map<string, { readonly uid: string; readonly resourceVersion: string | undefined }>();
  /** Newest version that each watch has shown; missing before its first list. */
  readonly #progress = new Map<string, string>();
  readonly #synced = Promise.withResolvers<void>();

  constructor(options: StoreOptions<T> = {}) {
    this.#options = options;
    this.#trim = options.trim;
    this.addIndex(ownerIndex, (object) => object.metadata.ownerReferences?.map((owner) => owner.uid) ?? []);
    this.addIndex(namespaceIndex, (object) => [object.metadata.namespace ?? '']);
    for (const [name, of] of Object.entries(options.indexes ?? {})) this.addIndex(name, of);
  }

  get size(): number {
    return this.#objects.size;
  }

  get hasSynced(): boolean {
    return this.#scopes().every((scope) => this.#progress.has(scope));
  }

  /** Number of writes by this process that the watch has not shown yet. */
  get aheadCount(): number {
    return this.#pendingWrites.size;
  }

  /** Resolves once every watch has delivered its first list. */
  whenSynced(signal: AbortSignal): Promise<void> {
    return this.hasSynced ? Promise.resolve() : untilAborted(this.#synced.promise, signal);
  }

  get(key: ObjectKey): Existing<T> | undefined {
    return this.#objects.get(keyText(key));
  }

  list(namespace?: string): readonly Existing<T>[] {
    return namespace === undefined ? [...this.#objects.values()] : this.byIndex(namespaceIndex, namespace);
  }

  byOwner(uid: string): readonly Existing<T>[] {
    return this.byIndex(ownerIndex, uid);
  }

  byLabel(label: string, value: string, namespace?: string): readonly Existing<T>[] {
    const name = `label ${label}`;
    // Created at first use, since most labels are never looked up.
    if (!this.#indexes.has(name)) {
      this.addIndex(name, (object) => {
        const of = object.metadata.labels?.[label];
        return of === undefined ? [] : [of];
      });
    }
    const found = this.byIndex(name, value);
    return namespace === undefined ? found : found.filter((object) => object.metadata.namespace === namespace);
  }

  byIndex(name: string, value: string): readonly Existing<T>[] {
    const found: Existing<T>[] = [];
    for (const key of keysOf(this.#index(name), value)) {
      const object = this.#objects.get(key);
      if (object !== undefined) found.push(object);
    }
    return found;
  }

  countByIndex(name: string, value: string): number {
    return countKeys(this.#index(name), value);
  }

  /** Adds an index; a second one of the same name replaces the first. */
  addIndex(name: string, of: IndexFunction<T>): void {
    const index: Index<T> = { of, keys: new Map() };
    for (const [key, object] of this.#objects) addToIndex(index, key, object);
    this.#indexes.set(name, index);
  }

  /**
   * Trims objects with this function only if all users of the store ask for the same one. Otherwise one would miss fields
   * that another removes.
   */
  shareTrim(trim: StoreOptions<T>['trim']): void {
    if (trim !== this.#trim) this.#trim = undefined;
  }

  /** Calls `listener` for every change from now on. @returns a function that stops it */
  subscribe(listener: (change: Change<T>) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Applies a delta from a watch over `scope` (a namespace, or empty for all). */
  feed(delta: Delta<T>, scope = ''): void {
    switch (delta.type) {
      case 'replaced':
        this.#replace(delta.objects, delta.resourceVersion, scope);
        break;
      case 'applied':
        this.#progressed(delta.object.metadata.resourceVersion, scope);
        this.#apply(this.trimmed(delta.object));
        break;
      case 'deleted':
        this.#progressed(delta.object.metadata.resourceVersion, scope);
        this.#delete(delta.object);
        break;
      case 'progressed':
        this.#progressed(delta.resourceVersion, scope);
        this.#caughtUp(delta.resourceVersion, scope);
        break;
    }
  }

  /** Stores the result of a write by this process, so that it can be read here before the watch shows it. */
  recordWrite(object: Existing<T>): void {
    const scope = this.#scopeOf(object.metadata.namespace ?? '');
    if (scope === undefined || !selects(this.#options.selector ?? {}, object)) return;
    const { uid, resourceVersion } = object.metadata;
    const seen = this.#progress.get(scope);
    // There is no list yet, or the watch has already shown this version or a newer one.
    if (seen === undefined || compareVersions(resourceVersion, seen) <= 0) return;
    const key = keyText(keyOf(object));
    const ahead = this.#pendingWrites.get(key);
    if (ahead?.resourceVersion !== undefined && compareVersions(resourceVersion, ahead.resourceVersion) <= 0) return;
    if (ahead?.resourceVersion === undefined && ahead?.uid === uid) return;
    const known = this.#objects.get(key);
    if (known?.metadata.uid === uid && compareVersions(resourceVersion, known.metadata.resourceVersion) <= 0) return;
    this.#pendingWrites.set(key, { uid, resourceVersion });
    this.#put(key, this.trimmed(object));
  }

  /** Removes an object that this process has deleted permanently. */
  recordDeletion(key: ObjectKey, uid: string): void {
    const text = keyText(key);
    const known = this.#objects.get(text);
    if (known?.metadata.uid !== uid) return;
    this.#pendingWrites.set(text, { uid, resourceVersion: undefined });
    this.#remove(text);
  }

  #index(name: string): Index<T> {
    const index = this.#indexes.get(name);
    if (index !== undefined) return index;
    throw new TypeError(`this store has no index "${name}". Declare it with the store, or call addIndex first`);
  }

  #replace(objects: readonly Existing<T>[], resourceVersion: string, scope: string): void {
    const seen = this.#progress.get(scope);
    const isRestored = seen !== undefined && compareVersions(resourceVersion, seen) < 0;
    const removed = new Map<string, string>();
    const keep = new Set<string>();
    // Pending writes that are newer than this list stay. The others are in it, or were undone before it.
    for (const [key, ahead] of this.#pendingWrites) {
      if (!this.#inScope(key, scope)) continue;
      if (!isRestored && ahead.resourceVersion === undefined) removed.set(key, ahead.uid);
      if (
        !isRestored &&
        ahead.resourceVersion !== undefined &&
        compareVersions(ahead.resourceVersion, resourceVersion) > 0
      )
        keep.add(key);
      else this.#pendingWrites.delete(key);
    }
    this.#progress.set(scope, resourceVersion);
    for (const object of objects) {
      const key = keyText(keyOf(object));
      if (keep.has(key)) continue;
      const { uid } = object.metadata;
      if (removed.get(key) === uid) {
        // The list is older than the deletion.
        this.#pendingWrites.set(key, { uid, resourceVersion: undefined });
        continue;
      }
      keep.add(key);
      this.#put(key, this.trimmed(object));
    }
    for (const key of [...this.#objects.keys()]) {
      if (!keep.has(key) && this.#inScope(key, scope)) this.#remove(key);
    }
    if (this.hasSynced) this.#synced.resolve();
  }

  #apply(object: Existing<T>): void {
    const key = keyText(keyOf(object));
    const ahead = this.#pendingWrites.get(key);
    if (ahead !== undefined) {
      const { uid, resourceVersion } = object.metadata;
      const old =
        ahead.resourceVersion === undefined
          ? ahead.uid === uid
          : compareVersions(resourceVersion, ahead.resourceVersion) < 0;
      if (old) return;
      this.#pendingWrites.delete(key);
    }
    const known = this.#objects.get(key);
    if (known?.metadata.uid === object.metadata.uid && isOlder(object, known)) return;
    this.#put(key, object);
  }

  #delete(object: Existing<T>): void {
    const key = keyText(keyOf(object));
    const { uid } = object.metadata;
    if (this.#pendingWrites.get(key)?.uid === uid) this.#pendingWrites.delete(key);
    if (this.#objects.get(key)?.metadata.uid === uid) this.#remove(key);
  }

  #progressed(resourceVersion: string, scope: string): void {
    const seen = this.#progress.get(scope);
    if (seen !== undefined && compareVersions(resourceVersion, seen) > 0) this.#progress.set(scope, resourceVersion);
  }

  #caughtUp(resourceVersion: string, scope: string): void {
    for (const [key, ahead] of this.#pendingWrites) {
      if (ahead.resourceVersion === undefined || !this.#inScope(key, scope)) continue;
      if (compareVersions(ahead.resourceVersion, resourceVersion) <= 0) this.#pendingWrites.delete(key);
    }
  }

  #put(key: string, object: Existing<T>): void {
    const previous = this.#objects.get(key);
    if (previous !== undefined) {
      if (previous.metadata.uid !== object.metadata.uid) {
        this.#remove(key);
        this.#put(key, object);
        return;
      }
      if (previous.metadata.resourceVersion === object.metadata.resourceVersion) return;
      for (const index of this.#indexes.values()) removeFromIndex(index, key, previous);
    }
    this.#objects.set(key, object);
    for (const index of this.#indexes.values()) addToIndex(index, key, object);
    this.#notify(previous === undefined ? { type: 'added', object } : { type: 'updated', object, previous });
  }

  #remove(key: string): void {
    const object = this.#objects.get(key);
    if (object === undefined) return;
    this.#objects.delete(key);
    for (const index of this.#indexes.values()) removeFromIndex(index, key, object);
    this.#notify({ type: 'deleted', object });
  }

  #notify(change: Change<T>): void {
    for (const listener of this.#listeners) listener(change);
  }

  /** The object as it is stored here. */
  trimmed(object: Existing<T>): Existing<T> {
    let slim = object;
    if (object.metadata.managedFields !== undefined) {
      const { managedFields: _, ...metadata } = object.metadata;
      slim = { ...object, metadata };
    }
    return this.#trim === undefined ? slim : this.#trim(slim);
  }

  #scopes(): readonly string[] {
    return this.#options.namespaces ?? [''];
  }

  #scopeOf(namespace: string): string | undefined {
    return this.#scopes().find((scope) => scope === '' || scope === namespace);
  }

  #inScope(key: string, scope: string): boolean {
    return scope === '' || key.startsWith(`${scope}/`);
  }
}

/** A watch can repeat events after it was resumed. */
function isOlder(object: Existing<KubeObject>, known: Existing<KubeObject>): boolean {
  return compareVersions(object.metadata.resourceVersion, known.metadata.resourceVersion) < 0;
}

const ownerIndex = 'owner uid';
const namespaceIndex = 'namespace';
