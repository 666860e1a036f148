import type { Log } from '../dependencies.ts';
import type { KubeObject } from '../json.ts';
import { type Entry, History } from './history.ts';
import { keyOfObject, Table } from './table.ts';

/** Saves changes, so that they survive the end of the process. */
export interface Persister {
  /** Saves an entry before it returns. @throws if it could not be saved; then the change is not made */
  append(entry: Entry): void;
}

export interface StateOptions {
  readonly revision: number;
  /** Number of changes that a watch can go back. */
  readonly historyLimit: number;
  readonly log: Log;
}

/**
 * All objects, with one revision counter. Each change is saved, then committed, then reported. Listeners are called once for
 * each change, in order, including changes that listeners make.
 */
export class State {
  readonly history: History;
  readonly #log: Log;
  readonly #tables = new Map<string, Table>();
  readonly #listeners = new Map<string, Set<(entry: Entry) => void>>();
  #persister: Persister | undefined;
  #revision: number;
  #pending: Entry[] = [];
  #isDispatching = false;

  constructor({ revision, historyLimit, log }: StateOptions) {
    this.#revision = revision;
    this.#log = log;
    this.history = new History(historyLimit, revision);
  }

  get revision(): number {
    return this.#revision;
  }

  get tables(): ReadonlyMap<string, Table> {
    return this.#tables;
  }

  /** Saves all later changes with this persister. */
  persistTo(persister: Persister): void {
    this.#persister = persister;
  }

  table(name: string): Table {
    let table = this.#tables.get(name);
    if (table === undefined) {
      table = new Table();
      this.#tables.set(name, table);
    }
    return table;
  }

  /** Creates or replaces an object. Returns it with its new version. */
  put(name: string, object: KubeObject): KubeObject {
    return this.#change(name, object, false);
  }

  /** Removes an object. Returns its last state with the version of the deletion. */
  remove(name: string, object: KubeObject): KubeObject {
    return this.#change(name, object, true);
  }

  /** Loads a saved object, without a new version and without calling listeners. */
  load(name: string, object: KubeObject): void {
    this.table(name).set(keyOfObject(object), object);
  }

  /** Repeats a saved change. */
  redo(name: string, object: KubeObject, gone: boolean): void {
    const revision = Number(object.metadata.resourceVersion);
    if (revision !== this.#revision + 1) {
      throw new Error(`a change has version ${revision}, but the one before it has ${this.#revision}`);
    }
    this.#commit(this.#entry(name, object, gone));
  }

  /** Calls the listener for each later change of a table. Returns a function that stops it. */
  listen(name: string, listener: (entry: Entry) => void): () => void {
    const listeners = this.#listeners.get(name) ?? new Set();
    this.#listeners.set(name, listeners);
    // A listener that is added while changes are being reported has already seen them.
    const since = this.#revision;
    const own = (entry: Entry): void => {
      if (entry.revision > since) listener(entry);
    };
    listeners.add(own);
    return () => void listeners.delete(own);
  }

  /** The sorted objects of a table at a revision, undefined if it is too old. */
  listAt(name: string, revision: number, namespace?: string): readonly KubeObject[] | undefined {
    const since = this.history.after(revision);
    if (since === undefined) return undefined;
    const then = new Map<string, KubeObject | undefined>();
    for (const { table, key, before } of since) if (table === name && !then.has(key)) then.set(key, before);
    const now = this.table(name).list(namespace);
    if (then.size === 0) return now;
    const restored = new Table();
    for (const object of now) if (!then.has(keyOfObject(object))) restored.set(keyOfObject(object), object);
    for (const [key, object] of then) if (object !== undefined) restored.set(key, object);
    return restored.list(namespace);
  }

  #change(name: string, object: KubeObject, gone: boolean): KubeObject {
    const resourceVersion = String(this.#revision + 1);
    const versioned = { ...object, metadata: { ...object.metadata, resourceVersion } };
    const entry = this.#entry(name, versioned, gone);
    this.#persister?.append(entry);
    this.#commit(entry);
    this.#dispatch(entry);
    return versioned;
  }

  #entry(table: string, object: KubeObject, gone: boolean): Entry {
    const key = keyOfObject(object);
    return { revision: this.#revision + 1, table, key, before: this.table(table).get(key), object, gone };
  }

  #commit(entry: Entry): void {
    const table = this.table(entry.table);
    if (entry.gone) table.delete(entry.key);
    else table.set(entry.key, entry.object);
    this.#revision = entry.revision;
    this.history.add(entry);
  }

  #dispatch(entry: Entry): void {
    this.#pending.push(entry);
    if (this.#isDispatching) return;
    this.#isDispatching = true;
    try {
      for (let next = this.#pending.shift(); next !== undefined; next = this.#pending.shift())
        this.#notifyListeners(next);
    } finally {
      this.#isDispatching = false;
    }
  }

  #notifyListeners(entry: Entry): void {
    for (const listener of [...(this.#listeners.get(entry.table) ?? [])]) {
      try {
        listener(entry);
      } catch (err) {
        // The change is stored, so an error in a listener must not fail the request.
        this.#log.error({ err, table: entry.table, object: entry.key }, 'a listener failed to handle a change');
      }
    }
  }
}
