import type { Transferable } from 'node:worker_threads';
import { type Clock, errorMessage } from '../base/index.ts';
import { type ExpectedErrors, fromWire } from './errors.ts';
import type { FromWorker, ToWorker } from './messages.ts';
import type { WorkerHandle } from './start-worker.ts';

/** The time that a worker has to end by itself. */
const CLOSE_MS = 5_000;

interface ThreadOptions<Request, Notice> {
  readonly clock: Pick<Clock, 'after'>;
  /** What calls may throw. Default: every error becomes a plain Error. */
  readonly errors?: ExpectedErrors;
  /** The error of all open and later calls. @param what such as "was closed" */
  readonly stoppedError: (what: string, options?: ErrorOptions) => Error;
  readonly onNotice?: (notice: Notice) => void;
  /** Called once if the worker crashes or hangs. @param oldest the request of the oldest open call */
  readonly onFailure?: (error: Error, oldest: Request | undefined) => void;
}

export interface CallOptions {
  /** Memory and ports in the request that are moved instead of copied. */
  readonly transfer?: readonly Transferable[];
  /** While this is the oldest open call, a worker that sends nothing for this time is stopped as hung. Default: no limit. */
  readonly silenceMs?: number;
  /** Describes that. Default: "did not answer within … s". */
  readonly hung?: (seconds: number) => string;
}

/** Makes calls to one worker, and watches it. A worker that has stopped stays so: its owner starts another. */
export class Thread<Request, Notice = never> {
  readonly #worker: WorkerHandle;
  readonly #options: ThreadOptions<Request, Notice>;
  /** By id, oldest first. */
  readonly #calls = new Map<number, PromiseWithResolvers<unknown> & CallOptions & { readonly request: Request }>();
  readonly #exited = Promise.withResolvers<void>();
  #nextId = 0;
  #cancelWatch: (() => void) | undefined;
  #stopped: Error | undefined;

  constructor(worker: WorkerHandle, options: ThreadOptions<Request, Notice>) {
    this.#worker = worker;
    this.#options = options;
    let cause: unknown;
    worker.on('message', (message: FromWorker<Notice>) => this.#onMessage(message));
    // This event can overtake the last answers, but the exit that follows cannot.
    worker.on('error', (error) => {
      cause = error;
    });
    worker.on('exit', (code) => {
      this.#fail(cause === undefined ? `ended with code ${code}` : `crashed: ${errorMessage(cause)}`, { cause });
      this.#exited.resolve();
    });
  }

  get isStopped(): boolean {
    return this.#stopped !== undefined;
  }

  /** Resolves with what the worker's handler returns. */
  async call<Result>(request: Request, options: CallOptions = {}): Promise<Result> {
    if (this.#stopped !== undefined) throw this.#stopped;
    const id = this.#nextId++;
    this.#worker.postMessage({ id, request } satisfies ToWorker<Request>, options.transfer);
    const call = { ...Promise.withResolvers(), ...options, request };
    if (this.#calls.set(id, call).size === 1) this.#watch();
    return call.promise as Promise<Result>;
  }

  /** Sends a request that needs no answer. */
  send(request: Request): void {
    if (!this.isStopped) this.#worker.postMessage({ request } satisfies ToWorker<Request>);
  }

  /** Rejects all open calls, and waits for the end of the worker. @param last a request that makes it end by itself */
  async close(last?: Request): Promise<void> {
    if (last !== undefined) this.send(last);
    this.#stop('was closed');
    const terminate = () => void this.#worker.terminate();
    if (last === undefined) await this.#worker.terminate();
    else await this.#exited.promise.finally(this.#options.clock.after(CLOSE_MS, terminate));
  }

  #onMessage(message: FromWorker<Notice>): void {
    const { onNotice, errors } = this.#options;
    if ('notice' in message) onNotice?.(message.notice);
    else if ('id' in message) {
      const call = this.#calls.get(message.id);
      this.#calls.delete(message.id);
      if ('error' in message) call?.reject(fromWire(message.error, errors));
      else call?.resolve(message.result);
    }
    this.#watch();
  }

  #watch(): void {
    this.#cancelWatch?.();
    const [oldest] = this.#calls.values();
    if (oldest?.silenceMs === undefined) return;
    const { silenceMs, hung = (seconds) => `did not answer within ${seconds} s` } = oldest;
    this.#cancelWatch = this.#options.clock.after(silenceMs, () => this.#fail(hung(silenceMs / 1000)));
  }

  #fail(what: string, options?: ErrorOptions): void {
    if (this.isStopped) return;
    const [oldest] = this.#calls.values();
    const error = this.#stop(what, options);
    this.#options.onFailure?.(error, oldest?.request);
    void this.#worker.terminate();
  }

  /** Keeps the first reason, since later ones say less. */
  #stop(what: string, options?: ErrorOptions): Error {
    this.#stopped ??= this.#options.stoppedError(what, options);
    this.#cancelWatch?.();
    for (const { reject } of this.#calls.values()) reject(this.#stopped);
    this.#calls.clear();
    return this.#stopped;
  }
}
