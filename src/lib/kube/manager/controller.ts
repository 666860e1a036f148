import type { Log } from '../../base/index.ts';
import { deepEqual } from '../../base/index.ts';
import type { Caches, Stores, WatchDeclaration } from '../cache/cache.ts';
import type { Change } from '../cache/store.ts';
import type { Client } from '../client/client.ts';
import { type AnyKind, type Kind, kindText } from '../objects/kinds.ts';
import { controllerOf, type Existing, type KubeObject, keyOf, keyText, type ObjectKey } from '../objects/objects.ts';
import type { ApplyChildOptions } from './apply.ts';
import type { EventRecorder } from './events.ts';
import type { AddOptions } from './queue.ts';

/**
 * What a reconcile function gets. It does not learn which event has caused the reconcile, and reads the current state from
 * the caches.
 */
export interface ReconcileContext {
  readonly key: ObjectKey;
  /**
   * A client that writes only while this process leads, and until `signal` is aborted. Its writes can be read from `stores`
   * at once.
   */
  readonly client: Client;
  readonly stores: Stores;
  /** Aborted at the time limit, when this process no longer leads, and when the manager stops. */
  readonly signal: AbortSignal;
  /** Logs with controller and key as fields. */
  readonly log: Log;
  readonly events: EventRecorder;
  /** How many times in a row this key has failed before. */
  readonly failures: number;
  /** Server-side apply, if something differs from the cached object. The kind must be declared with owns() or watches(). */
  apply<T extends KubeObject>(desired: T, options?: ApplyChildOptions): Promise<Existing<T>>;
  /**
   * Replaces the whole status, if it differs, by a merge patch with an optimistic lock.
   * @returns the current object
   * @throws Conflict if the object has changed; the key is retried
   */
  setStatus<T extends KubeObject>(object: Existing<T>, status: unknown): Promise<Existing<T>>;
}

/** Result of a reconcile. */
export interface ReconcileResult {
  /** Reconcile again after this time, if nothing else happens before. ms */
  readonly requeueAfterMs?: number | undefined;
}

// biome-ignore lint/suspicious/noConfusingVoidType: a reconcile function need not return anything.
export type Reconcile = (context: ReconcileContext) => Promise<ReconcileResult | void>;

/** Called after a failed reconcile was counted and logged, before it is retried. */
export type OnError = (error: unknown, context: ReconcileContext) => void;

/** A source of keys outside Kubernetes: reports of peers, a timer, a webhook. */
export interface Source {
  /**
   * Calls `wake` for each key that needs a reconcile. Earlier keys need not be repeated, since every key is reconciled when
   * this process becomes the leader.
   * @returns a function that stops it
   */
  subscribe(wake: (key: ObjectKey, options?: AddOptions) => void): () => void;
}

/** A {@link Source} that is triggered by calling it. */
export class Wakeups implements Source {
  readonly #listeners = new Set<(key: ObjectKey, options?: AddOptions) => void>();

  subscribe(wake: (key: ObjectKey, options?: AddOptions) => void): () => void {
    this.#listeners.add(wake);
    return () => this.#listeners.delete(wake);
  }

  /** Reconciles `key` in every controller that subscribes to this source. */
  wake(key: ObjectKey, options?: AddOptions): void {
    for (const listener of this.#listeners) listener(key, options);
  }
}

export interface ControllerOptions<T extends KubeObject> extends WatchDeclaration<T> {
  /** For logs and metrics. Default: the kind, lower-case. */
  readonly name?: string | undefined;
  /**
   * Maximum number of concurrent reconciles. A key is never reconciled twice at once. Default 8, since reconciles mostly wait for
   * the server.
   */
  readonly concurrency?: number | undefined;
  /** Time limit of one reconcile. ms, default 60 000. */
  readonly timeoutMs?: number | undefined;
  /** Which updates of the kind itself cause a reconcile. Default `spec`. */
  readonly on?: UpdatePredicate<T> | undefined;
}

/**
 * Which updates of an object cause a reconcile. `spec`: all except those that change only the status. `any`: all. A
 * function: those that change its result.
 */
export type UpdatePredicate<T extends KubeObject> = 'spec' | 'any' | ((object: Existing<T>) => unknown);

/** Options for another kind that a controller watches. */
export interface SecondaryWatchOptions<T extends KubeObject> extends WatchDeclaration<T> {
  /** Default `any`. */
  readonly on?: UpdatePredicate<T> | undefined;
}

type Enqueue = (key: ObjectKey, options?: AddOptions) => void;

/** A change, or an object that exists when the trigger starts. */
type TriggerEvent<T extends KubeObject> = Change<T> | { readonly type: 'found'; readonly object: Existing<T> };

/** A watched kind, and how its objects lead to keys of a controller. */
export interface Trigger {
  declare(caches: Caches): void;
  /** Enqueues keys for all existing objects, and from then on for every change. @returns a function that stops it */
  subscribe(caches: Caches, enqueue: Enqueue, log: Log): () => void;
}

/**
 * Connects watched kinds to a reconcile function.
 *
 *     new Controller(Widget, { concurrency: 4 }).owns(ConfigMap).watches(Namespace, (ns, stores) => ...).run(reconcile)
 *
 * Guarantees: a key is reconciled at least once after a change of its object, an owned object or a watched object, and never
 * twice at the same time. When this process becomes the leader, every key is reconciled once, since changes before that
 * caused no reconcile. A reconcile that throws is counted, logged and retried with backoff.
 */
export class Controller<T extends KubeObject = KubeObject> {
  readonly kind: Kind<T>;
  readonly name: string;
  readonly concurrency: number;
  readonly timeoutMs: number;
  readonly selector: WatchDeclaration<T>['selector'];
  readonly #triggers: Trigger[] = [];
  readonly #kinds: AnyKind[];
  #reconcile: Reconcile | undefined;
  #onError: OnError | undefined;

  constructor(kind: Kind<T>, options: ControllerOptions<T> = {}) {
    const {
      name = kind.kind.toLowerCase(),
      concurrency = 8,
      timeoutMs = 60_000,
      on = 'spec',
      ...declaration
    } = options;
    this.kind = kind;
    this.name = name;
    this.concurrency = concurrency;
    this.timeoutMs = timeoutMs;
    this.selector = declaration.selector;
    this.#kinds = [kind];
    this.#triggers.push(
      trigger(kind, { ...declaration, on }, (event, enqueue) => {
        // Changes that were made while there was no leader go first, since a user may be waiting for them.
        const waits = event.type !== 'found' || !isObserved(event.object);
        enqueue(keyOf(event.object), { priority: waits ? 'high' : 'low' });
      }),
    );
  }

  /** Watches objects of `kind` that are owned by objects of this controller. Their changes reconcile the owner. */
  owns<C extends KubeObject>(kind: Kind<C>, options: SecondaryWatchOptions<C> = {}): this {
    this.#kinds.push(kind);
    this.#triggers.push(
      trigger(kind, options, (event, enqueue) => {
        const owners = new Set([this.#ownerOf(event.object)]);
        if (event.type === 'updated') owners.add(this.#ownerOf(event.previous));
        for (const name of owners) {
          if (name === undefined) continue;
          const namespace = this.kind.namespaced ? (event.object.metadata.namespace ?? '') : '';
          enqueue({ namespace, name }, priorityOf(event));
        }
      }),
    );
    return this;
  }

  /** Watches objects of `kind`. A change reconciles the keys that `keys` returns for the object before and after the change. */
  watches<O extends KubeObject>(
    kind: Kind<O>,
    keys: (object: Existing<O>, stores: Stores) => Iterable<ObjectKey>,
    options: SecondaryWatchOptions<O> = {},
  ): this {
    this.#kinds.push(kind);
    this.#triggers.push(
      trigger(kind, options, (event, enqueue, caches) => {
        // Each key only once, or it could be reconciled twice.
        const requests = new Map([...keys(event.object, caches)].map((key) => [keyText(key), key]));
        if (event.type === 'updated') for (const key of keys(event.previous, caches)) requests.set(keyText(key), key);
        for (const key of requests.values()) enqueue(key, priorityOf(event));
      }),
    );
    return this;
  }

  /** Caches a kind so that it can be read. Its changes cause no reconcile. */
  reads<O extends KubeObject>(kind: Kind<O>, declaration: WatchDeclaration<O> = {}): this {
    this.#kinds.push(kind);
    this.#triggers.push({
      declare: (caches) => void caches.declare(kind, declaration),
      subscribe: () => () => undefined,
    });
    return this;
  }

  /** Adds a source of keys outside Kubernetes. */
  on(source: Source): this {
    this.#triggers.push({ declare() {}, subscribe: (_, enqueue) => source.subscribe(enqueue) });
    return this;
  }

  /** Sets the reconcile function. The manager calls it while this process leads. */
  run(reconcile: Reconcile, onError?: OnError): this {
    this.#reconcile = reconcile;
    this.#onError = onError;
    return this;
  }

  /** Every kind that this controller reads. RBAC must allow to get, list and watch them. */
  get kinds(): readonly AnyKind[] {
    return this.#kinds;
  }

  get triggers(): readonly Trigger[] {
    return this.#triggers;
  }

  /** @throws TypeError when {@link run} was not called. */
  get reconcile(): Reconcile {
    if (this.#reconcile === undefined)
      throw new TypeError(`controller ${this.name} has no reconcile function: call .run(reconcile)`);
    return this.#reconcile;
  }

  get onError(): OnError | undefined {
    return this.#onError;
  }

  #ownerOf(object: KubeObject): string | undefined {
    const owner = controllerOf(object);
    if (owner === undefined || owner.kind !== this.kind.kind) return undefined;
    const slash = owner.apiVersion.indexOf('/');
    // Compare the group and not the version: an owner of version v1alpha1 is the same object in v1.
    return (slash < 0 ? '' : owner.apiVersion.slice(0, slash)) === this.kind.group ? owner.name : undefined;
  }
}

function trigger<O extends KubeObject>(
  kind: Kind<O>,
  { on = 'any', ...declaration }: SecondaryWatchOptions<O>,
  onEvent: (event: TriggerEvent<O>, enqueue: Enqueue, caches: Caches) => void,
): Trigger {
  return {
    declare: (caches) => void caches.declare(kind, declaration),
    subscribe: (caches, enqueue, log) => {
      const store = caches.of(kind, declaration.selector);
      const handle = (event: TriggerEvent<O>): void => {
        try {
          if (event.type === 'updated' && !triggersReconcile(on, event.previous, event.object)) return;
          onEvent(event, enqueue, caches);
        } catch (err) {
          // An error in the mapping must not end the watch.
          log.error({ err, kind: kindText(kind), object: keyOf(event.object) }, 'a change could not be mapped to keys');
        }
      };
      for (const object of store.list()) handle({ type: 'found', object });
      return store.subscribe(handle);
    },
  };
}

const priorityOf = ({ type }: TriggerEvent<KubeObject>): AddOptions => ({
  priority: type === 'found' ? 'low' : 'high',
});

/** Whether the object is up to date: it is not being deleted, and its status has the current `observedGeneration`. */
function isObserved({ metadata, status }: KubeObject & { readonly status?: unknown }): boolean {
  if (metadata.deletionTimestamp !== undefined) return false;
  const { observedGeneration } = (status ?? {}) as { readonly observedGeneration?: unknown };
  return metadata.generation === undefined || metadata.generation === observedGeneration;
}

function triggersReconcile<T extends KubeObject>(
  on: UpdatePredicate<T>,
  previous: Existing<T>,
  next: Existing<T>,
): boolean {
  if (on === 'any') return true;
  return on === 'spec' ? !equalExceptStatus(previous, next) : !deepEqual(on(previous), on(next));
}

/** Whether only the status and bookkeeping fields have changed. */
function equalExceptStatus(previous: KubeObject, next: KubeObject): boolean {
  if (previous.metadata.generation !== next.metadata.generation) return false;
  return deepEqual(withoutStatus(previous), withoutStatus(next));
}

function withoutStatus(object: KubeObject): object {
  const { status: _, metadata, ...rest } = object as KubeObject & { readonly status?: unknown };
  const { resourceVersion: __, managedFields: ___, ...comparable } = metadata;
  return { ...rest, metadata: comparable };
}
