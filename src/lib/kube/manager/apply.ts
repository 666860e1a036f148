import { createHash } from 'node:crypto';
import { dropOldest, isRecord, type Log } from '../../base/index.ts';
import type { Caches } from '../cache/cache.ts';
import type { Client } from '../client/client.ts';
import { Conflict } from '../errors.ts';
import { difference } from '../objects/difference.ts';
import { type AnyKind, apiVersionOf, type Kind } from '../objects/kinds.ts';
import {
  controllerOf,
  type Existing,
  type KubeObject,
  keyOf,
  keyText,
  ownerReference,
  selects,
} from '../objects/objects.ts';

export interface ApplierOptions {
  readonly client: Client;
  readonly stores: Pick<Caches, 'covering'>;
  /** Kinds that can be applied. They must be watched. */
  readonly kinds: KindTable;
  readonly fieldManager: string;
  readonly log: Log;
  /** Memory between applies, shared by all reconciles of a process. */
  readonly memory: ApplyMemory;
}

export interface ApplyChildOptions {
  /** Owner of the object, as its controller. An object without a namespace gets that of the owner. */
  readonly owner?: KubeObject | undefined;
}

/** Finds the kind of an object by its apiVersion and kind. */
export class KindTable {
  readonly #kinds = new Map<string, AnyKind>();

  constructor(kinds: Iterable<AnyKind> = []) {
    for (const kind of kinds) this.add(kind);
  }

  add(kind: AnyKind): void {
    this.#kinds.set(`${apiVersionOf(kind)} ${kind.kind}`, kind);
  }

  /** @throws TypeError when the kind was never declared. */
  of<T extends KubeObject>(object: T): Kind<T> {
    const found = this.#kinds.get(`${object.apiVersion} ${object.kind}`);
    if (found === undefined) {
      throw new TypeError(`${object.apiVersion} ${object.kind} is not declared: declare it with .owns() or .watches()`);
    }
    return found as Kind<T>;
  }
}

/**
 * Remembers objects that the API server stores in another form than they were sent, in a way that `difference` does not
 * know. Otherwise they would be written at each reconcile.
 */
export class ApplyMemory {
  readonly #settled = new Map<string, { readonly desired: string; readonly live: string }>();

  /** `live` is the result of applying `desired`. */
  settle(name: string, desired: KubeObject, live: KubeObject): void {
    this.#settled.delete(name);
    this.#settled.set(name, { desired: digest(desired), live: digest(project(desired, live)) });
    dropOldest(this.#settled, 20_000);
  }

  isSettled(name: string, desired: KubeObject, live: KubeObject): boolean {
    const settled = this.#settled.get(name);
    return settled?.desired === digest(desired) && settled.live === digest(project(desired, live));
  }
}

/**
 * Server-side apply that writes only if something differs.
 *
 * Guarantees: nothing is written if the cached object has all desired fields. If an earlier release set a field or list item
 * that this one does not, the server removes it; this is noticed by the annotation `<fieldManager>/shape`, a digest of the
 * names of the fields that were set. An object with another controller is never taken over. A cached object is changed only
 * if the server still has the same version, so a deleted object is not created again, and newer changes are not undone.
 *
 * Caveats: a change that is not in the cache yet is overwritten. A field with a zero value that the server leaves out
 * (`hostNetwork: false`) causes one unnecessary write after each start of the process, so leave such fields out. Items that
 * others add to a list stay.
 */
export class Applier {
  readonly #options: ApplierOptions;

  constructor(options: ApplierOptions) {
    this.#options = options;
  }

  /**
   * Applies the object if necessary.
   * @returns the current object
   * @throws Conflict if it has another controller, or has changed since it was cached; Invalid; Forbidden
   */
  async apply<T extends KubeObject>(wanted: T, options: ApplyChildOptions = {}): Promise<Existing<T>> {
    const { client, stores, kinds, fieldManager, log, memory } = this.#options;
    const kind = kinds.of(wanted);
    const desired = complete(wanted, kind, options.owner, fieldManager);
    const key = keyOf(desired);
    const name = `${kind.kind}.${kind.group} ${keyText(key)}`;
    const { store, whole } = stores.covering(kind, desired);
    const live = store.get(key);
    if (live !== undefined) {
      rejectForeign(live, desired);
      const path = difference(desired, live);
      if (path === undefined || memory.isSettled(name, desired, live)) return live;
      log.debug({ kind: kind.kind, object: keyText(key), path }, 'applying a change');
    } else if (!whole) {
      // Only objects with certain labels are cached. Without this check, another object of this name would be overwritten.
      const hidden = await client.find(kind, key);
      if (hidden !== undefined) rejectUncached(hidden, desired);
    }
    const written = await client.apply(kind, live === undefined ? desired : locked(desired, live), { fieldManager });
    // In the form in which it is cached.
    const shown = store.get(key) ?? written;
    const kept = difference(desired, shown);
    if (kept !== undefined) {
      memory.settle(name, desired, shown);
      log.debug({ kind: kind.kind, object: keyText(key), path: kept }, 'the server stores this field in another form');
    }
    return written;
  }
}

/** Adds an optimistic lock on the version that was read. */
function locked<T extends KubeObject>(desired: T, live: Existing<KubeObject>): T {
  const { uid, resourceVersion } = live.metadata;
  return { ...desired, metadata: { ...desired.metadata, uid, resourceVersion } };
}

function rejectForeign(live: KubeObject, desired: KubeObject): void {
  const present = controllerOf(live);
  const wanted = controllerOf(desired);
  if (wanted === undefined || present === undefined || present.uid === wanted.uid) return;
  throw conflict(
    desired,
    `it is controlled by ${present.kind} ${present.name} (uid ${present.uid}), not by ${wanted.kind} ${wanted.name}. Rename one of the two, or delete it`,
  );
}

/**
 * An object that exists on the server, but lacks the labels by which it would be cached. It may be changed only if its
 * controller is the same owner.
 */
function rejectUncached(hidden: KubeObject, desired: KubeObject): void {
  const wanted = controllerOf(desired);
  if (wanted !== undefined && controllerOf(hidden)?.uid === wanted.uid) return;
  const labels = JSON.stringify(desired.metadata.labels ?? {});
  // It was created a moment ago, and is not cached yet.
  if (selects({ labels: desired.metadata.labels }, hidden)) {
    rejectForeign(hidden, desired);
    return;
  }
  throw conflict(
    desired,
    `an object with this name exists, but belongs to something else: it lacks the labels ${labels}. Rename one of the two, or delete it`,
  );
}

function conflict(desired: KubeObject, message: string): Conflict {
  return new Conflict({ attempt: `apply ${desired.kind} ${keyText(keyOf(desired))}`, code: 0 }, message);
}

/** The object as it is sent: with owner, namespace and shape, and with `stringData` as it is stored. */
function complete<T extends KubeObject>(
  wanted: T,
  kind: AnyKind,
  owner: KubeObject | undefined,
  fieldManager: string,
): T {
  const { stringData, ...rest } = wanted as T & { readonly stringData?: Readonly<Record<string, string>> };
  const encoded =
    stringData === undefined
      ? {}
      : {
          data: {
            ...(rest as { readonly data?: object }).data,
            ...Object.fromEntries(
              Object.entries(stringData).map(([name, text]) => [name, Buffer.from(text).toString('base64')]),
            ),
          },
        };
  const namespace = kind.namespaced ? (wanted.metadata.namespace ?? owner?.metadata.namespace) : undefined;
  const metadata = {
    ...wanted.metadata,
    namespace,
    ownerReferences: owner === undefined ? wanted.metadata.ownerReferences : [ownerReference(owner)],
  };
  const object = { ...rest, ...encoded, metadata };
  return {
    ...object,
    metadata: { ...metadata, annotations: { ...metadata.annotations, [`${fieldManager}/shape`]: shapeOf(object) } },
  } as unknown as T;
}

/** A digest of the names of the fields that an object sets, without their values. */
export function shapeOf(object: object): string {
  const paths: string[] = [];
  const walk = (value: unknown, path: string) => {
    if (Array.isArray(value)) for (const [at, item] of value.entries()) walk(item, `${path}\u0000${at}`);
    else if (typeof value === 'object' && value !== null) {
      for (const field of Object.keys(value).sort())
        walk((value as Record<string, unknown>)[field], `${path}\u0000${field}`);
    } else if (value !== undefined) paths.push(path);
  };
  walk(object, '');
  return createHash('sha256').update(paths.join('\n')).digest('hex').slice(0, 16);
}

/** The fields of `live` that `desired` has too. */
function project(desired: unknown, live: unknown): unknown {
  if (!isRecord(desired)) return live;
  if (typeof live !== 'object' || live === null) return live;
  const of = live as Record<string, unknown>;
  return Object.fromEntries(Object.entries(desired).map(([field, value]) => [field, project(value, of[field])]));
}

function digest(value: unknown): string {
  return createHash('sha256').update(canonical(value)).digest('base64');
}

function canonical(value: unknown): string {
  return JSON.stringify(value, (_, part: unknown) =>
    isRecord(part) ? Object.fromEntries(Object.entries(part).sort(([a], [b]) => (a < b ? -1 : 1))) : part,
  );
}
