import { Backoff, type Clock, errorMessage, type Log, pause, type Random } from '../../base/index.ts';
import type { RawWatchEvent } from '../client/calls.ts';
import type { Client } from '../client/client.ts';
import {
  BadRequest,
  errorFor,
  Forbidden,
  Gone,
  Invalid,
  KubeError,
  NotFound,
  ServerTimeout,
  type StatusBody,
} from '../errors.ts';
import { apiVersionOf, type Kind, kindText } from '../objects/kinds.ts';
import { compareVersions, type Existing, type KubeObject, type Selector } from '../objects/objects.ts';
import type { Delta } from './store.ts';

/** State of a reflector. Each step of `run` leads from one state to the next. */
export type ReflectorState<T extends KubeObject> =
  /** There is no list, or it is too old to continue from. Next: a streamed or a paged list. */
  | { readonly state: 'empty' }
  /** The pages of a list are being read. A failure keeps those that were read; 410 starts over. */
  | { readonly state: 'listing'; readonly objects: readonly Existing<T>[]; readonly continue: string }
  /**
   * A list has been delivered, but no watch is open: changes since `resourceVersion` have to be requested. Also the state
   * after a broken watch.
   */
  | { readonly state: 'listed'; readonly resourceVersion: string }
  /**
   * A watch is open that first sends the existing objects (watch-list). They are collected, and delivered when the list is
   * complete.
   */
  | { readonly state: 'streaming'; readonly events: Events; readonly objects: readonly Existing<T>[] }
  /** A watch is open and delivers changes. `resourceVersion` is that of the last one. */
  | { readonly state: 'watching'; readonly events: Events; readonly resourceVersion: string };

/** A watch that ends sooner than this without any event has failed. ms */
const VERY_SHORT_WATCH_MS = 2_000;
/** After watching for this long without a failure, the backoff is reset. ms */
const BACKOFF_RESET_MS = 5_000;

type Events = AsyncIterator<readonly RawWatchEvent[]>;

/** The server shows an older state than before, and may still catch up. */
class Lagging extends ServerTimeout {}

export interface ReflectorOptions<T extends KubeObject> {
  readonly client: Client;
  readonly kind: Kind<T>;
  /** Empty for all namespaces. */
  readonly namespace: string;
  readonly selector?: Selector | undefined;
  /** While the server does not know the kind, or has never let it be listed, there are no objects. */
  readonly isOptional?: boolean | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /**
   * Reduces an object to the fields that are cached. It is applied while a list is read, so that long lists need less
   * memory. Default: keep everything.
   */
  readonly trim?: ((object: Existing<T>) => Existing<T>) | undefined;
  /** Receives lists and events, in order. */
  readonly onDelta: (delta: Delta<T>) => void;
  readonly onRestart?: ((why: 'list' | 'resume') => void) | undefined;
  /**
   * Time after which the server ends a watch, in s. Default 40, plus up to a tenth. A dead connection is noticed when this
   * end does not come, and opening a new watch costs little.
   */
  readonly timeoutSeconds?: number | undefined;
  /** A watch that has received nothing for this long is dead. ms, default 50 000: a working watch has ended before that. */
  readonly idleMs?: number | undefined;
  /**
   * If a server shows an older state than before, it is probably lagging behind, and the reflector waits for this long. After
   * that, the server's data must have been restored from a backup, and the older state is accepted. ms, default 60 000.
   */
  readonly behindMs?: number | undefined;
}

/**
 * Lists and watches one kind until its signal is aborted.
 *
 * Guarantees: all changes are delivered in order, or are contained in a later 'replaced'. The reflector survives resets, silent
 * connections, streams that end within an event, ERROR events, 410, 429 and refused connections. It continues from the last
 * version that it delivered, or lists again if that one is too old. It never goes back in time: no event is delivered twice, and
 * a list that is older than delivered events is rejected for `behindMs`. If the server fails a streamed list, the reflector reads a
 * plain list instead, as client-go does.
 *
 * Caveats: changes can be coalesced, so that of three quick updates only the last is seen. If a server was restored to an older
 * state and has passed the last seen version before the reflector checks, this cannot be noticed: after a restore, restart this
 * process, or restore etcd with a raised revision.
 */
export class Reflector<T extends KubeObject> {
  readonly #options: ReflectorOptions<T>;
  readonly #backoff: Backoff;
  #state: ReflectorState<T> = { state: 'empty' };
  /** Whether the server supports watch-list. Found out at the first attempt. */
  #supportsWatchList = true;
  /** Whether the open watch has received nothing so far. */
  #silent = false;
  #openedAt = 0;
  /** Since when watches have followed each other without a failure. */
  #watchingSince: number | undefined;
  #lastProgressAt: number;
  /** The newest version that any server has shown. */
  #newest = '';
  /** Since when the server shows older states than that; undefined if it does not. */
  #behindSince: number | undefined;
  /** Another server may be answering now, or the same one with older data. So its state is checked first. */
  #mustCheckVersion = false;
  #problem: string | undefined;
  #isAbsent = false;

  constructor(options: ReflectorOptions<T>) {
    this.#options = options;
    this.#lastProgressAt = options.clock.monotonic();
    this.#backoff = new Backoff({
      clock: options.clock,
      random: options.random,
      baseMs: 800,
      maxMs: 30_000,
      resetAfterMs: 120_000,
    });
  }

  get state(): ReflectorState<T>['state'] {
    return this.#state.state;
  }

  /** When the server last sent valid data. Monotonic ms. Used for health checks. */
  get lastProgressAt(): number {
    return this.#lastProgressAt;
  }

  /** Why the reflector makes no progress at the moment, if it does not. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Runs until the signal is aborted; then resolves. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, log, kind, namespace } = this.#options;
    while (!signal.aborted) {
      try {
        this.#state = await this.#step(this.#state, signal);
        if (this.#state.state === 'watching') this.#watchingSince ??= clock.monotonic();
      } catch (error) {
        if (signal.aborted) break;
        const now = clock.monotonic();
        if (now - (this.#watchingSince ?? now) > BACKOFF_RESET_MS) this.#backoff.forget();
        this.#watchingSince = undefined;
        if (
          this.#options.isOptional &&
          (error instanceof NotFound || (error instanceof Forbidden && this.#newest === ''))
        ) {
          await this.#waitForKind(error, signal);
          continue;
        }
        this.#mustCheckVersion = true;
        const from = this.#state.state;
        this.#state = await this.#stateAfterFailure(this.#state, error);
        const { retryAfterMs } = error as Partial<KubeError>;
        if (from !== 'listing' && this.state === 'listing' && retryAfterMs === undefined) {
          const fields = { kind: kindText(kind), namespace, err: errorMessage(error) };
          log.info(fields, 'the server does not stream the list, so a plain list is read');
          continue;
        }
        this.#problem = errorMessage(error);
        const delayMs = Math.max(this.#backoff.next(), retryAfterMs ?? 0);
        log.warn(
          {
            kind: kindText(kind),
            namespace,
            from,
            to: this.#state.state,
            delayMs: Math.round(delayMs),
            err: errorMessage(error),
          },
          'the watch was interrupted and will continue after a delay',
        );
        await pause(clock, delayMs, signal);
      }
    }
    await this.#close(this.#state);
  }

  async #waitForKind(error: unknown, signal: AbortSignal): Promise<void> {
    const { clock, log, kind, namespace } = this.#options;
    await this.#close(this.#state);
    this.#state = { state: 'empty' };
    this.#progressed();
    if (!this.#isAbsent) {
      const fields = { kind: kindText(kind), namespace, err: errorMessage(error) };
      log.warn(fields, 'this kind is left out until its CRD is installed and may be watched');
      this.#replaced([], this.#newest);
      this.#isAbsent = true;
    }
    await pause(clock, this.#backoff.next(), signal);
  }

  async #step(state: ReflectorState<T>, signal: AbortSignal): Promise<ReflectorState<T>> {
    switch (state.state) {
      case 'empty':
        this.#options.onRestart?.('list');
        return this.#supportsWatchList
          ? { state: 'streaming', events: await this.#open({ sendInitialEvents: true }, signal), objects: [] }
          : { state: 'listing', objects: [], continue: '' };
      case 'listing':
        return this.#page(state, signal);
      case 'listed': {
        const { resourceVersion } = state;
        // A server with older data would accept the watch, but send no events until it has reached this version again.
        if (this.#mustCheckVersion && this.#isRestored(await this.#serverVersion(signal))) return { state: 'empty' };
        this.#mustCheckVersion = false;
        const events = await this.#open({ resourceVersion }, signal);
        this.#options.onRestart?.('resume');
        return { state: 'watching', events, resourceVersion };
      }
      case 'streaming':
        return this.#collect(state);
      case 'watching':
        return this.#follow(state);
    }
  }

  /** The state from which to continue after a failure. */
  async #stateAfterFailure(state: ReflectorState<T>, error: unknown): Promise<ReflectorState<T>> {
    await this.#close(state);
    if (state.state === 'empty' || state.state === 'streaming') {
      const isUnsupported = error instanceof Invalid || error instanceof BadRequest;
      if (isUnsupported) this.#supportsWatchList = false;
      // With an etcd that cannot report the progress of watches, every streamed list fails with 500. But a 500 can also be
      // temporary, so the next list is streamed again.
      if (isUnsupported || isServerError(error)) return { state: 'listing', objects: [], continue: '' };
    }
    if (error instanceof Gone || isTooLargeResourceVersion(error) || this.#behindSince !== undefined)
      return { state: 'empty' };
    switch (state.state) {
      case 'empty':
      case 'streaming':
        return { state: 'empty' };
      case 'listing':
      case 'listed':
        return state;
      case 'watching':
        return { state: 'listed', resourceVersion: state.resourceVersion };
    }
  }

  async #close(state: ReflectorState<T>): Promise<void> {
    if (state.state !== 'streaming' && state.state !== 'watching') return;
    try {
      await state.events.return?.();
    } catch (error) {
      this.#options.log.debug({ err: errorMessage(error) }, 'closing a broken watch');
    }
  }

  async #open(
    from: { readonly sendInitialEvents: true } | { readonly resourceVersion: string },
    signal: AbortSignal,
  ): Promise<Events> {
    const { client, kind, namespace, selector, random, timeoutSeconds = 40, idleMs = 50_000 } = this.#options;
    const stream = await client.watch(kind, {
      namespace: namespace || undefined,
      selector,
      timeoutSeconds: Math.round(timeoutSeconds * (1 + 0.1 * random())),
      idleMs,
      signal,
      ...from,
    });
    // An open watch counts as progress, unless the last one opened too and then sent nothing, or the server is lagging behind.
    if (!this.#silent && this.#behindSince === undefined) this.#progressed();
    this.#silent = true;
    this.#openedAt = this.#options.clock.monotonic();
    return stream[Symbol.asyncIterator]();
  }

  async #page(state: ReflectorState<T> & { state: 'listing' }, signal: AbortSignal): Promise<ReflectorState<T>> {
    const { client, kind, namespace, selector } = this.#options;
    const page = await client.page(kind, { namespace: namespace || undefined, selector, signal }, state.continue);
    this.#isRestored(page.resourceVersion);
    this.#silent = false;
    this.#progressed();
    const objects = [...state.objects, ...page.items.map((object) => this.#trimmed(object))];
    if (page.continue !== '') return { state: 'listing', objects, continue: page.continue };
    this.#replaced(objects, page.resourceVersion);
    return { state: 'listed', resourceVersion: page.resourceVersion };
  }

  async #collect(state: ReflectorState<T> & { state: 'streaming' }): Promise<ReflectorState<T>> {
    const { events } = state;
    const objects = [...state.objects];
    for (;;) {
      const next = await events.next();
      if (next.done === true) {
        throw this.#errorOf({ code: 504, message: 'the watch ended before its list was complete' });
      }
      this.#silent = false;
      if (this.#behindSince === undefined) this.#progressed();
      for (const [at, event] of next.value.entries()) {
        if (event.type === 'ERROR') throw this.#errorOf(event.object as StatusBody);
        const object = this.#object(event);
        if (event.type !== 'BOOKMARK') {
          objects.push(this.#trimmed(object));
        } else if (object.metadata.annotations?.['k8s.io/initial-events-end'] === 'true') {
          const { resourceVersion } = object.metadata;
          this.#isRestored(resourceVersion);
          this.#progressed();
          this.#replaced(objects, resourceVersion);
          return this.#deliver(next.value.slice(at + 1), { state: 'watching', events, resourceVersion });
        }
      }
    }
  }

  async #follow(state: ReflectorState<T> & { state: 'watching' }): Promise<ReflectorState<T>> {
    const { events, resourceVersion } = state;
    const next = await events.next();
    if (next.done === true) {
      if (this.#silent) {
        // There were no events, or the server was restored to an older state.
        this.#mustCheckVersion = true;
        if (this.#options.clock.monotonic() - this.#openedAt < VERY_SHORT_WATCH_MS) {
          throw this.#errorOf({
            code: 504,
            message: 'the server accepted the watch and ended it at once without an event',
          });
        }
        this.#silent = false;
        this.#progressed();
      }
      return { state: 'listed', resourceVersion };
    }
    this.#silent = false;
    this.#progressed();
    return this.#deliver(next.value, state);
  }

  /** The current version of the server. */
  async #serverVersion(signal: AbortSignal): Promise<string> {
    const { client, kind, namespace, selector } = this.#options;
    const options = { namespace: namespace || undefined, selector, limit: 1 };
    return (await client.page(kind, { ...options, signal, deadlineMs: 15_000 })).resourceVersion;
  }

  /**
   * Whether the server was restored to an older state permanently.
   * @throws ServerTimeout while it may only be lagging behind, as one of several servers can after a fail-over
   */
  #isRestored(resourceVersion: string): boolean {
    const { clock, log, kind, behindMs = 60_000 } = this.#options;
    if (compareVersions(resourceVersion, this.#newest) >= 0) {
      this.#behindSince = undefined;
      this.#newest = resourceVersion;
      return false;
    }
    this.#behindSince ??= clock.monotonic();
    const behind = `the server is at version ${resourceVersion}, older than ${this.#newest}, which it has shown before`;
    if (clock.monotonic() - this.#behindSince < behindMs) {
      throw new Lagging({
        attempt: this.#attempt(),
        code: 504,
        status: { reason: 'Timeout', message: `${behind}, so it is lagging behind` },
      });
    }
    log.warn(
      { kind: kindText(kind) },
      `${behind}: its data must have been restored from a backup, so its state is accepted`,
    );
    return true;
  }

  #replaced(objects: readonly Existing<T>[], resourceVersion: string): void {
    this.#newest = resourceVersion;
    this.#behindSince = undefined;
    this.#mustCheckVersion = false;
    this.#isAbsent = false;
    this.#options.onDelta({ type: 'replaced', objects, resourceVersion });
  }

  /** Delivers a batch, and continues from its last event. Events before a malformed one count. */
  #deliver(batch: readonly RawWatchEvent[], from: ReflectorState<T> & { state: 'watching' }): ReflectorState<T> {
    const { onDelta } = this.#options;
    let state = from;
    try {
      for (const event of batch) {
        if (event.type === 'ERROR') throw this.#errorOf(event.object as StatusBody);
        const object = this.#object(event);
        const { resourceVersion } = object.metadata;
        // Versions only grow, so this event was delivered before. The object may have been deleted since then.
        if (compareVersions(resourceVersion, state.resourceVersion) <= 0) continue;
        if (event.type === 'BOOKMARK') onDelta({ type: 'progressed', resourceVersion });
        else onDelta({ type: event.type === 'DELETED' ? 'deleted' : 'applied', object });
        state = { ...state, resourceVersion };
      }
      return state;
    } finally {
      this.#state = state;
      if (compareVersions(state.resourceVersion, this.#newest) > 0) this.#newest = state.resourceVersion;
    }
  }

  #trimmed(object: Existing<T>): Existing<T> {
    return this.#options.trim?.(object) ?? object;
  }

  #object(event: RawWatchEvent): Existing<T> {
    const object = event.object as Partial<Existing<T>> | null | undefined;
    if (typeof object?.metadata?.resourceVersion !== 'string') {
      throw this.#errorOf({ code: 500, message: `a ${String(event.type)} event without a resourceVersion` });
    }
    if (object.kind !== undefined) return object as Existing<T>;
    return { ...object, apiVersion: apiVersionOf(this.#options.kind), kind: this.#options.kind.kind } as Existing<T>;
  }

  #errorOf(status: StatusBody): KubeError {
    const seconds = status.details?.retryAfterSeconds;
    return errorFor({
      attempt: this.#attempt(),
      code: status.code ?? 500,
      status,
      retryAfterMs: seconds === undefined ? undefined : seconds * 1000,
    });
  }

  #progressed(): void {
    this.#lastProgressAt = this.#options.clock.monotonic();
    this.#problem = undefined;
  }

  #attempt(): string {
    return `watch ${this.#options.kind.plural}`;
  }
}

const isServerError = (error: unknown): boolean =>
  error instanceof KubeError && error.code >= 500 && !(error instanceof Lagging);

/** The server was restored to an older state, in which this version does not exist yet. */
function isTooLargeResourceVersion(error: unknown): boolean {
  return (
    error instanceof KubeError &&
    (error.status?.details?.causes?.some((cause) => cause.reason === 'ResourceVersionTooLarge') ?? false)
  );
}
