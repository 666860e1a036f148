import { Worker } from 'node:worker_threads';
import { type Clock, errorMessage, type Log } from '../../base/index.ts';
import { startComputeThread } from '../../graph/index.ts';
import { StageError } from '../../pipeline/index.ts';
import { BaseUnusableError } from '../errors.ts';
import type { InferenceWorker } from '../layers/inference-thread.ts';
import type { StageAnswer, StageCommand, StageNotice, StageWorkerOptions } from './protocol.ts';

/** A worker that has commands and answers none for this time is stopped as hung. Converting the weights of a stage takes minutes. */
const SILENCE_MS = 600_000;
/** Limits the JavaScript heap. Weights and activations are outside of it. */
const WORKER_LIMITS = { maxYoungGenerationSizeMb: 8, maxOldGenerationSizeMb: 768 } as const;

function startStageWorker(workerData: StageWorkerOptions): InferenceWorker {
  // The worker has the extension of this file: .ts as source, .js when compiled.
  const url = new URL(`./worker.${import.meta.url.endsWith('.ts') ? 'ts' : 'js'}`, import.meta.url);
  return startComputeThread(
    () => new Worker(url, { workerData, resourceLimits: WORKER_LIMITS, execArgv: [], name: 'stages' }),
  );
}

export interface StageThreadOptions extends StageWorkerOptions {
  readonly clock: Clock;
  readonly log: Log;
}

/** The thread that computes the stages of a validator. It is not that of the drivers, which wait for stages. */
export class StageThread {
  readonly #worker: InferenceWorker;
  readonly #options: StageThreadOptions;
  readonly #waiting: PromiseWithResolvers<StageAnswer>[] = [];
  #cancelWatch: (() => void) | undefined;
  #stopped: StageError | undefined;

  constructor(options: StageThreadOptions) {
    this.#options = options;
    this.#worker = startStageWorker({ backend: options.backend });
    this.#worker.on('message', (notice: StageNotice) => this.#onNotice(notice));
    this.#worker.on('error', (error) => this.#fail(`crashed: ${errorMessage(error)}`));
    this.#worker.on('exit', (code) => this.#fail(`ended with code ${code}`));
  }

  /** Its stages are gone then. */
  get isStopped(): boolean {
    return this.#stopped !== undefined;
  }

  /** @throws StageError, BaseUnusableError */
  run(command: StageCommand): Promise<StageAnswer> {
    if (this.#stopped !== undefined) return Promise.reject(this.#stopped);
    const done = Promise.withResolvers<StageAnswer>();
    if (this.#waiting.push(done) === 1) this.#watch();
    this.#worker.postMessage(command);
    return done.promise;
  }

  async close(): Promise<void> {
    this.#stop('was closed');
    await this.#worker.terminate();
  }

  #onNotice(notice: StageNotice): void {
    if (notice.kind === 'log') {
      this.#options.log[notice.entry[0]](notice.entry[2] ?? {}, notice.entry[1]);
      return;
    }
    const first = this.#waiting.shift();
    this.#watch();
    if (notice.kind === 'done') {
      first?.resolve(notice.answer);
      return;
    }
    const { reason, message } = notice.error;
    first?.reject(reason === '' ? new StageError(notice.code, message) : new BaseUnusableError(reason, message));
  }

  #watch(): void {
    this.#cancelWatch?.();
    if (this.#waiting.length === 0) return;
    this.#cancelWatch = this.#options.clock.after(SILENCE_MS, () => this.#fail(`hung for ${SILENCE_MS / 1000} s`));
  }

  #fail(what: string): void {
    if (this.isStopped) return;
    this.#stop(what);
    this.#options.log.error({ err: this.#stopped }, 'the worker for stages stopped; they are loaded again');
    void this.#worker.terminate();
  }

  #stop(what: string): void {
    this.#stopped ??= new StageError('not-here', `The worker for stages ${what}.`);
    this.#cancelWatch?.();
    for (const { reject } of this.#waiting.splice(0)) reject(this.#stopped);
  }
}
