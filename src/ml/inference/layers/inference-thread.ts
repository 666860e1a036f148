import type { Clock } from '../../../lib/base/index.ts';
import { batched, fromWire, startWorker, Thread, type WorkerHandle } from '../../../lib/threads/index.ts';
import { LEARNING_ERRORS, memoryOf } from '../../learning/index.ts';
import { InferenceUnavailableError } from '../errors.ts';
import type { InferenceRequest, InferenceResult, InferenceWorkerOptions } from './protocol.ts';

/** The first batch includes loading TensorFlow.js on a busy core. */
const SILENCE_MS = 120_000;

export const startInferenceWorker = (workerData: InferenceWorkerOptions): WorkerHandle =>
  startWorker(new URL('./worker.ts', import.meta.url), { name: 'inference', heapMb: 192, workerData });

/** Sends requests to one inference worker, in batches. */
export class InferenceThread {
  readonly #thread: Thread<InferenceRequest[]>;
  readonly #send = batched<InferenceRequest, InferenceResult>(
    // Features are copied: for the usual few rows that is faster than moving their memory.
    (requests) => this.#thread.call(requests, { transfer: requests.flatMap(memoryOf), silenceMs: SILENCE_MS }),
    // Waits for the other sockets that are readable in this turn of the event loop.
    setImmediate,
  );

  constructor(worker: WorkerHandle, clock: Clock, onFailure: (error: Error) => void) {
    const stoppedError = (what: string) => new InferenceUnavailableError(`The inference worker ${what}.`);
    this.#thread = new Thread(worker, { clock, stoppedError, onFailure });
  }

  /** @throws InferenceUnavailableError if the worker stops; the error of the request */
  async call(request: InferenceRequest): Promise<InferenceResult> {
    const result = await this.#send(request);
    if (result.error !== undefined) throw fromWire(result.error, LEARNING_ERRORS);
    return result;
  }

  close(): Promise<void> {
    return this.#thread.close();
  }
}
