import type { Log } from '../../base/index.ts';
import { type Clock, deadline, errorMessage, type Random } from '../../base/index.ts';
import type { Caches } from '../cache/cache.ts';
import type { Client } from '../client/client.ts';
import { Conflict, FencedOff } from '../errors.ts';
import { mergePatchOf } from '../objects/difference.ts';
import { type Existing, type KubeObject, keyOf, keyText, parseKey } from '../objects/objects.ts';
import { Applier, type ApplyMemory, type KindTable } from './apply.ts';
import type { Controller, ReconcileContext } from './controller.ts';
import type { EventRecorder } from './events.ts';
import type { ControllerMeter, Outcome } from './metrics.ts';
import { WorkQueue } from './queue.ts';
import type { TimeSlicer } from './time-slicer.ts';

/** Maximum delay of a key after a Conflict, before jitter. ms */
const MAX_CONFLICT_BACKOFF_MS = 1_000;

export interface ControllerRunnerOptions {
  readonly client: Client;
  readonly caches: Caches;
  readonly kinds: KindTable;
  readonly memory: ApplyMemory;
  readonly events: EventRecorder;
  readonly fieldManager: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** Shared by all controllers of this process. */
  readonly timeSlicer: TimeSlicer;
  readonly meter?: ControllerMeter | undefined;
}

/** Runs one controller while this process leads: a queue, and the workers that process it. */
export class ControllerRunner<T extends KubeObject> {
  readonly queue: WorkQueue;
  readonly #controller: Controller<T>;
  readonly #options: ControllerRunnerOptions;
  readonly #log: Log;
  readonly #abort = new AbortController();
  #unsubscribe: readonly (() => void)[] = [];
  #workers: readonly Promise<void>[] = [];
  #active = 0;

  constructor(controller: Controller<T>, options: ControllerRunnerOptions) {
    this.#controller = controller;
    this.#options = options;
    this.#log = options.log.child({ controller: controller.name });
    this.queue = new WorkQueue({ clock: options.clock, random: options.random, meter: options.meter?.queue });
  }

  /** Reconciles every key of existing objects once, and from then on after changes. */
  start(): void {
    const { caches } = this.#options;
    const controller = this.#controller;
    const enqueue = (key: { namespace: string; name: string }, options = {}) => this.queue.add(keyText(key), options);
    this.#unsubscribe = controller.triggers.map((trigger) => trigger.subscribe(caches, enqueue, this.#log));
    this.#workers = Array.from({ length: controller.concurrency }, () => this.#work());
  }

  /** Accepts no more keys, and waits for running reconciles. After `graceMs` they are aborted. */
  async stop(graceMs: number): Promise<void> {
    for (const stop of this.#unsubscribe) stop();
    this.queue.shutDown();
    const reason = () => new Error('the controller is stopping');
    const cancel = this.#options.clock.after(graceMs, () => this.#abort.abort(reason()));
    if (graceMs <= 0) this.#abort.abort(reason());
    await Promise.all(this.#workers);
    cancel();
  }

  async #work(): Promise<void> {
    for (let key = await this.#next(); key !== undefined; key = await this.#next()) {
      this.#options.meter?.active(++this.#active);
      try {
        await this.#reconcile(key);
      } finally {
        this.queue.done(key);
        this.#options.meter?.active(--this.#active);
      }
    }
  }

  async #next(): Promise<string | undefined> {
    await this.#options.timeSlicer.pause();
    return this.queue.get();
  }

  async #reconcile(text: string): Promise<void> {
    const { clock, meter } = this.#options;
    const { timeoutMs, reconcile, onError } = this.#controller;
    const started = clock.monotonic();
    let outcome: Outcome = 'success';
    const limit = deadline(clock, [this.#abort.signal], timeoutMs, () => {
      meter?.timedOut();
      return new Error(`the reconcile took longer than ${timeoutMs} ms`);
    });
    const context = this.#context(text, limit.signal);
    try {
      const result = await reconcile(context);
      // It has ended, but too late: its last requests were aborted at the time limit.
      limit.signal.throwIfAborted();
      this.queue.forget(text);
      if (result?.requeueAfterMs !== undefined) {
        outcome = 'requeue_after';
        this.queue.add(text, { afterMs: result.requeueAfterMs, priority: 'low' });
      }
    } catch (error) {
      outcome = 'error';
      const delayMs = Math.round(this.queue.addRateLimited(text, 'low', maxBackoffMs(error)));
      this.#report(context.log, error, delayMs);
      try {
        onError?.(error, context);
      } catch (err) {
        context.log.error({ err }, 'onError itself failed');
      }
    } finally {
      limit.done();
      meter?.reconciled(outcome, (clock.monotonic() - started) / 1000);
    }
  }

  /** Logs a failed reconcile. Conflicts and a lost lease are normal, so they are not logged as errors. */
  #report(log: Log, error: unknown, delayMs: number): void {
    const fields = { err: error instanceof Error ? error : errorMessage(error), delayMs };
    if (error instanceof Conflict || error instanceof FencedOff || this.#abort.signal.aborted) {
      log.debug(fields, 'the reconcile was interrupted and will be retried');
    } else {
      log.error(fields, 'the reconcile failed and will be retried');
    }
  }

  #context(text: string, signal: AbortSignal): ReconcileContext {
    const { caches, kinds, memory, events, fieldManager } = this.#options;
    const key = parseKey(text);
    const log = this.#log.child({ key: text });
    const client = this.#options.client.with({ signal });
    const applier = new Applier({ client, stores: caches, kinds, fieldManager, log, memory });
    return {
      key,
      client,
      stores: caches,
      signal,
      log,
      events,
      failures: this.queue.numRequeues(text),
      apply: (desired, options) => applier.apply(desired, options),
      async setStatus<O extends KubeObject>(object: Existing<O>, status: unknown): Promise<Existing<O>> {
        const patch = mergePatchOf((object as { readonly status?: unknown }).status ?? {}, status);
        if (patch === undefined) return object;
        const { resourceVersion } = object.metadata;
        return client.patchStatus(kinds.of<O>(object), keyOf(object), patch, { resourceVersion, fieldManager });
      },
    };
  }
}

/** A Conflict means that another client has changed the object first. So the key is retried sooner than one that keeps failing. */
const maxBackoffMs = (error: unknown): number | undefined =>
  error instanceof Conflict && error.code === 409 ? MAX_CONFLICT_BACKOFF_MS : undefined;
