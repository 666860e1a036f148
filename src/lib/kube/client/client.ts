import { systemClock } from '../../base/index.ts';
import { AlreadyExists, Gone, NotFound } from '../errors.ts';
import { type AnyKind, apiVersionOf, type Kind } from '../objects/kinds.ts';
import { type Existing, type KubeObject, keyOf, keyText, type ObjectKey } from '../objects/objects.ts';
import type {
  ApplyOptions,
  CallOptions,
  DeleteOptions,
  ListOptions,
  Page,
  PatchOptions,
  RawWatchEvent,
  WatchOptions,
  Written,
} from './calls.ts';
import type { ClusterConfig } from './cluster-config.ts';
import { type Call, Exchange, type ExchangeOptions } from './exchange.ts';
import { collectionPath, objectPath, query, selectorQuery } from './paths.ts';
import { ServerClock } from './server-clock.ts';
import { HttpTransport } from './transport.ts';

export interface ClientOptions extends ExchangeOptions {
  /** Called after each successful write, before the call returns. */
  readonly onWritten?: ((written: Written) => void) | undefined;
}

const mergePatch = 'application/merge-patch+json';
const patchTypes = {
  merge: mergePatch,
  json: 'application/json-patch+json',
  strategic: 'application/strategic-merge-patch+json',
} as const;

/**
 * A client for the API server of one cluster. Objects are raw JSON: no field is dropped or converted.
 *
 * Guarantees: every call ends by its deadline or its signal. 429 and 503 are retried as the server asks (Retry-After), for every
 * verb. Broken connections, 500, 502 and 504 are retried only if repeating the request is harmless (reads, apply, merge patch,
 * delete). No write is sent after the fence has closed.
 *
 * Caveat: a write that ends in ConnectionFailed, ServerTimeout or DeadlineExceeded may have been done.
 */
export class Client {
  readonly #options: ClientOptions;
  readonly #exchange: Exchange;
  readonly #serverClock: ServerClock;

  constructor(options: ClientOptions, serverClock = new ServerClock()) {
    this.#options = options;
    this.#serverClock = serverClock;
    this.#exchange = new Exchange(options, serverClock);
  }

  /** A client for the current context of a kubeconfig (or `loadFromDefault()` / `loadFromCluster()`). */
  static from(
    config: ClusterConfig,
    init: Omit<ClientOptions, 'transport'> & { readonly connections?: number } = {},
  ): Client {
    const clock = init.clock ?? systemClock;
    return new Client({ ...init, transport: new HttpTransport({ config, clock, connections: init.connections }) });
  }

  /** A client with the same connections and other options: a fence, a signal, a listener. */
  with(change: Partial<Omit<ClientOptions, 'transport'>>): Client {
    return new Client({ ...this.#options, ...change }, this.#serverClock);
  }

  /** What the clock of the API server shows at this time of ours, to about a second, as its last answers tell. Unix ms. */
  serverTime(now: number): number {
    return now + this.#serverClock.aheadMs;
  }

  /** Closes the connections, also those of clients made by {@link with}. */
  close(): Promise<void> {
    return this.#options.transport.close();
  }

  /** @throws NotFound */
  async get<T extends KubeObject>(kind: Kind<T>, key: ObjectKey, options: CallOptions = {}): Promise<Existing<T>> {
    const answer = await this.#exchange.read({
      ...options,
      attempt: `get ${kind.kind} ${keyText(key)}`,
      method: 'GET',
      path: objectPath(kind, key),
      idempotent: true,
    });
    return answer as Existing<T>;
  }

  /** Like {@link get}, but returns `undefined` if the object does not exist. */
  async find<T extends KubeObject>(
    kind: Kind<T>,
    key: ObjectKey,
    options: CallOptions = {},
  ): Promise<Existing<T> | undefined> {
    try {
      return await this.get(kind, key, options);
    } catch (error) {
      if (error instanceof NotFound) return undefined;
      throw error;
    }
  }

  /** All objects, read page by page. Starts again, at most twice, if the continue token expires between two pages. */
  async list<T extends KubeObject>(
    kind: Kind<T>,
    options: ListOptions = {},
  ): Promise<{ readonly items: readonly Existing<T>[]; readonly resourceVersion: string }> {
    for (let restarts = 0; ; restarts += 1) {
      const items: Existing<T>[] = [];
      try {
        let page = await this.page(kind, options);
        for (;;) {
          for (const item of page.items) items.push(item);
          if (page.continue === '') return { items, resourceVersion: page.resourceVersion };
          page = await this.page(kind, options, page.continue);
        }
      } catch (error) {
        if (!(error instanceof Gone) || restarts >= 2) throw error;
      }
    }
  }

  /** One page of a list. @throws Gone if the continue token is too old */
  async page<T extends KubeObject>(kind: Kind<T>, options: ListOptions = {}, token = ''): Promise<Page<T>> {
    const answer = (await this.#exchange.read({
      signal: options.signal,
      deadlineMs: options.deadlineMs ?? 60_000,
      attempt: `list ${kind.plural}${options.namespace === undefined ? '' : ` in ${options.namespace}`}`,
      method: 'GET',
      path:
        collectionPath(kind, options.namespace) +
        query({
          ...selectorQuery(options.selector),
          limit: options.limit ?? 500,
          continue: token === '' ? undefined : token,
        }),
      idempotent: true,
    })) as { items?: Existing<T>[]; metadata?: { resourceVersion?: string; continue?: string } };
    // Items of a list carry neither apiVersion nor kind for built-in kinds.
    const apiVersion = apiVersionOf(kind);
    const items = (answer.items ?? []).map((item) =>
      item.kind === undefined ? { ...item, apiVersion, kind: kind.kind } : item,
    );
    return {
      items,
      resourceVersion: answer.metadata?.resourceVersion ?? '',
      continue: answer.metadata?.continue ?? '',
    };
  }

  /**
   * Creates an object. It is not retried if the first attempt may have succeeded: check, or use {@link apply}.
   * @throws AlreadyExists
   */
  async create<T extends KubeObject>(
    kind: Kind<T>,
    object: T,
    options: CallOptions & { readonly fieldManager?: string } = {},
  ): Promise<Existing<T>> {
    const { fieldManager, ...rest } = options;
    return this.#write(kind, {
      ...rest,
      attempt: `create ${kind.kind} ${keyText(keyOf(object))}`,
      method: 'POST',
      path: collectionPath(kind, requiredNamespace(kind, object)) + query({ fieldManager }),
      body: object,
      idempotent: false,
    });
  }

  /**
   * A dry run of creating the object. Nothing is stored, and an existing object with the same name does not matter.
   * @throws Invalid; BadRequest; Forbidden, also for a quota that the new object would exceed together with the existing one
   */
  async rehearse<T extends KubeObject>(kind: Kind<T>, object: T, options: CallOptions = {}): Promise<void> {
    const call = {
      ...options,
      attempt: `dry run: create ${kind.kind} ${keyText(keyOf(object))}`,
      method: 'POST' as const,
      path: collectionPath(kind, requiredNamespace(kind, object)) + query({ dryRun: 'All' }),
      body: object,
      idempotent: true,
    };
    await this.#exchange.write(call).catch((error: unknown) => {
      if (!(error instanceof AlreadyExists)) throw error;
    });
  }

  /** Replaces the whole object. @throws Conflict unless `metadata.resourceVersion` is the current one */
  async replace<T extends KubeObject>(
    kind: Kind<T>,
    object: T,
    options: CallOptions & { readonly fieldManager?: string } = {},
  ): Promise<Existing<T>> {
    const { fieldManager, ...rest } = options;
    return this.#write(kind, {
      ...rest,
      attempt: `replace ${kind.kind} ${keyText(keyOf(object))}`,
      method: 'PUT',
      path: objectPath(kind, keyOf(object)) + query({ fieldManager }),
      body: object,
      idempotent: false,
    });
  }

  /** Server-side apply: creates or changes the object. Fields that were applied before and are missing now are removed. */
  apply<T extends KubeObject>(kind: Kind<T>, object: T, options: ApplyOptions): Promise<Existing<T>> {
    const { fieldManager, force = true, ...rest } = options;
    return this.#write(kind, {
      ...rest,
      attempt: `apply ${kind.kind} ${keyText(keyOf(object))}`,
      method: 'PATCH',
      path: objectPath(kind, keyOf(object)) + query({ fieldManager, force }),
      body: { ...object, apiVersion: apiVersionOf(kind), kind: kind.kind },
      contentType: 'application/apply-patch+yaml',
      idempotent: true,
    });
  }

  /** @throws NotFound, Conflict */
  patch<T extends KubeObject>(
    kind: Kind<T>,
    key: ObjectKey,
    patch: unknown,
    options: PatchOptions = {},
  ): Promise<Existing<T>> {
    const { type = 'merge', subresource, fieldManager, resourceVersion, dryRun, ...rest } = options;
    let body = patch;
    if (resourceVersion !== undefined) {
      if (type !== 'merge') throw new TypeError('the option resourceVersion works only with a merge patch');
      const given = (patch ?? {}) as { metadata?: object };
      body = { ...given, metadata: { ...given.metadata, resourceVersion } };
    }
    return this.#write(kind, {
      ...rest,
      attempt: `patch ${subresource === undefined ? '' : `${subresource} of `}${kind.kind} ${keyText(key)}`,
      method: 'PATCH',
      path: objectPath(kind, key, subresource) + query({ fieldManager, dryRun: dryRun ? 'All' : undefined }),
      body,
      contentType: patchTypes[type],
      // With a lock, repeating a patch that succeeded gives a Conflict, which callers have to handle anyway.
      idempotent: type !== 'json',
    });
  }

  /** Merge patch on `/status`: `{ status: patch }`. */
  patchStatus<T extends KubeObject>(
    kind: Kind<T>,
    key: ObjectKey,
    status: unknown,
    options: Omit<PatchOptions, 'type' | 'subresource'> = {},
  ): Promise<Existing<T>> {
    return this.patch(kind, key, { status }, { ...options, subresource: 'status' });
  }

  /**
   * Deletes the object. Returns it if it still exists (finalizers, grace period), else `undefined`.
   * @throws NotFound, Conflict (precondition)
   */
  async delete<T extends KubeObject>(
    kind: Kind<T>,
    key: ObjectKey,
    options: DeleteOptions = {},
  ): Promise<Existing<T> | undefined> {
    const { uid, resourceVersion, propagation = 'Background', gracePeriodSeconds, ...rest } = options;
    const answer = (await this.#exchange.write({
      ...rest,
      attempt: `delete ${kind.kind} ${keyText(key)}`,
      method: 'DELETE',
      path: objectPath(kind, key),
      body: {
        apiVersion: 'v1',
        kind: 'DeleteOptions',
        propagationPolicy: propagation,
        gracePeriodSeconds,
        preconditions: uid === undefined && resourceVersion === undefined ? undefined : { uid, resourceVersion },
      },
      idempotent: true,
    })) as { kind?: string; details?: { uid?: string } };
    if (answer.kind === 'Status') {
      const gone = answer.details?.uid ?? uid;
      if (gone !== undefined) this.#options.onWritten?.({ type: 'removed', kind, key, uid: gone });
      return undefined;
    }
    const object = answer as unknown as Existing<T>;
    if (object.metadata.deletionTimestamp === undefined) return undefined;
    this.#options.onWritten?.({ type: 'stored', kind, object });
    return object;
  }

  /** Sets `spec.replicas` through `/scale`. */
  async scale(kind: AnyKind, key: ObjectKey, replicas: number, options: CallOptions = {}): Promise<void> {
    await this.#exchange.write({
      ...options,
      attempt: `scale ${kind.kind} ${keyText(key)} to ${replicas}`,
      method: 'PATCH',
      path: objectPath(kind, key, 'scale'),
      body: { spec: { replicas } },
      contentType: mergePatch,
      idempotent: true,
    });
  }

  /** A JSON GET of any path, for example `/version`. */
  raw(path: string, options: CallOptions = {}): Promise<unknown> {
    return this.#exchange.read({ ...options, attempt: `get ${path}`, method: 'GET', path, idempotent: true });
  }

  /**
   * Opens a watch. Resolves once the server has accepted it. The iteration yields events in batches as they arrive. It ends
   * when the server ends the watch, and throws if the connection breaks or is silent for too long, or the signal is aborted.
   */
  watch(kind: AnyKind, options: WatchOptions): Promise<AsyncIterable<readonly RawWatchEvent[]>> {
    const attempt = `watch ${kind.plural}${options.namespace === undefined ? '' : ` in ${options.namespace}`}`;
    const path =
      collectionPath(kind, options.namespace) +
      query({
        ...selectorQuery(options.selector),
        watch: 1,
        allowWatchBookmarks: true,
        timeoutSeconds: options.timeoutSeconds,
        resourceVersion: options.resourceVersion,
        ...(options.sendInitialEvents === true
          ? { sendInitialEvents: true, resourceVersionMatch: 'NotOlderThan' }
          : {}),
      });
    return this.#exchange.stream({ attempt, method: 'GET', path, idempotent: true }, options.idleMs, options.signal);
  }

  async #write<T extends KubeObject>(kind: Kind<T>, call: Call): Promise<Existing<T>> {
    const object = (await this.#exchange.write(call)) as Existing<T>;
    this.#options.onWritten?.({ type: 'stored', kind, object });
    return object;
  }
}

function requiredNamespace(kind: AnyKind, object: KubeObject): string | undefined {
  if (!kind.namespaced) return undefined;
  if (object.metadata.namespace === undefined) {
    throw new TypeError(`${kind.kind} "${object.metadata.name}" needs metadata.namespace: the kind is namespaced`);
  }
  return object.metadata.namespace;
}
