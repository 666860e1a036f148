import type { EventEmitter } from 'node:events';
import { Worker } from 'node:worker_threads';
import { type Clock, errorMessage } from '../../base/index.ts';
import { fromWire, memoryOf } from '../../learning/index.ts';
import { InferenceUnavailableError } from '../errors.ts';
import type { InferenceRequest, InferenceResult, InferenceWorkerOptions } from './protocol.ts';

/** After this time without results the worker is stopped as hung. The first list includes loading TensorFlow.js on a busy core. */
const DEADLINE_MS = 120_000;
/** Limits the JavaScript heap of the worker. Weights are outside of it. */
const WORKER_LIMITS = { maxYoungGenerationSizeMb: 8, maxOldGenerationSizeMb: 192 } as const;

/** What is needed of a worker thread. */
export type InferenceWorker = Pick<Worker, 'postMessage' | 'terminate'> & Pick<EventEmitter, 'on'>;

export function startInferenceWorker(workerData: InferenceWorkerOptions): InferenceWorker {
  // The worker has the extension of this file: .ts as source, .js when compiled.
  const extension = import.meta.url.endsWith('.ts') ? 'ts' : 'js';
  const url = new URL(`./worker.${extension}`, import.meta.url);
  return new Worker(url, { workerData, resourceLimits: WORKER_LIMITS, execArgv: [], name: 'inference' });
}

interface Call {
  readonly request: InferenceRequest;
  readonly resolve: (result: InferenceResult) => void;
  readonly reject: (error: Error) => void;
}

/** Sends requests to one inference worker. Those that arrive while it is busy are sent together, as the next batch. */
export class InferenceThread {
  readonly #worker: InferenceWorker;
  readonly #clock: Clock;
  readonly #onStopped: (error: Error) => void;
  #queued: Call[] = [];
  #sent: Call[] = [];
  #cancelDeadline: (() => void) | undefined;
  #stopped: Error | undefined;

  /** @param onStopped is called once, if the worker crashes or hangs */
  constructor(worker: InferenceWorker, clock: Clock, onStopped: (error: Error) => void) {
    this.#worker = worker;
    this.#clock = clock;
    this.#onStopped = onStopped;
    worker.on('message', (results: readonly InferenceResult[]) => this.#onResults(results));
    worker.on('error', (error) => this.#fail(`crashed: ${errorMessage(error)}`));
    worker.on('exit', (code) => this.#fail(`ended with code ${code}`));
  }

  /** @throws InferenceUnavailableError if the worker stops; the error of the request */
  call(request: InferenceRequest): Promise<InferenceResult> {
    if (this.#stopped !== undefined) return Promise.reject(this.#stopped);
    return new Promise((resolve, reject) => {
      // Waits for the other sockets that are readable in this turn of the event loop.
      if (this.#queued.push({ request, resolve, reject }) === 1) setImmediate(() => this.#send());
    });
  }

  async close(): Promise<void> {
    this.#stop('was closed');
    await this.#worker.terminate();
  }

  #send(): void {
    if (this.#sent.length > 0 || this.#queued.length === 0) return;
    this.#sent = this.#queued;
    this.#queued = [];
    const requests = this.#sent.map(({ request }) => request);
    this.#cancelDeadline = this.#clock.after(DEADLINE_MS, () =>
      this.#fail(`did not answer within ${DEADLINE_MS / 1000} s`),
    );
    try {
      // Features are copied: for the usual few rows that is faster than moving their memory.
      this.#worker.postMessage(requests, requests.flatMap(memoryOf));
    } catch (error) {
      this.#fail(`could not be reached: ${errorMessage(error)}`);
    }
  }

  #onResults(results: readonly InferenceResult[]): void {
    this.#cancelDeadline?.();
    const calls = this.#sent;
    this.#sent = [];
    this.#send();
    calls.forEach(({ resolve, reject }, i) => {
      const result = results[i] ?? {};
      if (result.error === undefined) resolve(result);
      else reject(fromWire(result.error));
    });
  }

  #fail(what: string): void {
    if (this.#stopped !== undefined) return;
    this.#onStopped(this.#stop(what));
    void this.#worker.terminate();
  }

  #stop(what: string): Error {
    this.#stopped ??= new InferenceUnavailableError(`The inference worker ${what}.`);
    this.#cancelDeadline?.();
    for (const { reject } of [...this.#sent.splice(0), ...this.#queued.splice(0)]) reject(this.#stopped);
    return this.#stopped;
  }
}
