import { Worker } from 'node:worker_threads';
import { type Clock, errorMessage, type Log } from '../../base/index.ts';
import { BadInputError } from '../../data/index.ts';
import { startComputeThread } from '../../graph/index.ts';
import type { WireError } from '../../learning/index.ts';
import { BaseUnusableError, InferenceUnavailableError, OverloadedError } from '../errors.ts';
import type { InferenceWorker } from '../layers/inference-thread.ts';
import type { Command, Notice, Pass, PretrainedWorkerOptions, Result, Work } from './protocol.ts';

/** A worker that has jobs and sends nothing for this time is stopped as hung. Converting the weights of a large model takes minutes. */
const SILENCE_MS = 600_000;
/** The time that a worker has to end by itself. Terminating it within a call of onnxruntime can abort the process. */
const CLOSE_MS = 5_000;
/** Limits the JavaScript heap, which has the tokenizers. Weights are outside of it. */
const WORKER_LIMITS = { maxYoungGenerationSizeMb: 8, maxOldGenerationSizeMb: 768 } as const;

export function startPretrainedWorker(workerData: PretrainedWorkerOptions): InferenceWorker {
  // The worker has the extension of this file: .ts as source, .js when compiled.
  const url = new URL(`./worker.${import.meta.url.endsWith('.ts') ? 'ts' : 'js'}`, import.meta.url);
  return startComputeThread(
    () => new Worker(url, { workerData, resourceLimits: WORKER_LIMITS, execArgv: [], name: 'pretrained' }),
  );
}

export interface PretrainedThreadOptions {
  readonly clock: Clock;
  readonly log: Log;
  readonly onBatch?: ((inputs: number) => void) | undefined;
}

interface Job extends PromiseWithResolvers<Result> {
  readonly onPiece: ((piece: Result) => void) | undefined;
  readonly onPass: ((pass: Pass) => Promise<Float32Array>) | undefined;
}

/** Sends jobs to one worker for pretrained models, and watches it. */
export class PretrainedThread {
  /** Ids of the weights that the worker has. */
  readonly held = new Set<number>();
  readonly #worker: InferenceWorker;
  readonly #options: PretrainedThreadOptions;
  readonly #jobs = new Map<number, Job>();
  readonly #exited = Promise.withResolvers<void>();
  #nextJob = 0;
  #cancelWatch: (() => void) | undefined;
  #isStopped = false;

  constructor(worker: InferenceWorker, options: PretrainedThreadOptions) {
    this.#worker = worker;
    this.#options = options;
    worker.on('message', (notice: Notice) => this.#onNotice(notice));
    worker.on('error', (error) => this.#fail(`crashed: ${errorMessage(error)}`));
    worker.on('exit', (code) => {
      this.#fail(`ended with code ${code}`);
      this.#exited.resolve();
    });
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  get isIdle(): boolean {
    return this.held.size === 0 && this.#jobs.size === 0;
  }

  send(command: Command): void {
    if (!this.#isStopped) this.#worker.postMessage(command);
  }

  /**
   * Resolves with the last result of a job.
   * @throws BadInputError, OverloadedError, BaseUnusableError; InferenceUnavailableError if it is cancelled or the worker stops
   */
  async run(
    weights: number,
    work: Work,
    signal?: AbortSignal,
    onPiece?: Job['onPiece'],
    onPass?: Job['onPass'],
  ): Promise<Result> {
    const id = this.#nextJob++;
    const job = { ...Promise.withResolvers<Result>(), onPiece, onPass };
    const cancel = (): void => {
      this.send({ kind: 'cancel', job: id });
      job.reject(new InferenceUnavailableError('The request was cancelled.'));
    };
    this.send({ kind: 'start', job: id, weights, work });
    if (this.#jobs.set(id, job).size === 1) this.#watch();
    if (signal?.aborted === true) cancel();
    signal?.addEventListener('abort', cancel);
    return job.promise.finally(() => signal?.removeEventListener('abort', cancel));
  }

  async close(): Promise<void> {
    this.send({ kind: 'close' });
    this.#stop('was closed');
    const cancel = this.#options.clock.after(CLOSE_MS, () => void this.#worker.terminate());
    await this.#exited.promise.finally(cancel);
  }

  #onNotice(notice: Notice): void {
    const { log, onBatch } = this.#options;
    if (notice.kind === 'batch') onBatch?.(notice.inputs);
    else if (notice.kind === 'pass') void this.#pass(notice);
    else if (notice.kind === 'log') log[notice.entry[0]](notice.entry[2] ?? {}, notice.entry[1]);
    else {
      const job = this.#jobs.get(notice.job);
      if (notice.kind === 'failed' || notice.isLast) this.#jobs.delete(notice.job);
      if (notice.kind === 'failed') job?.reject(errorOf(notice.error));
      else if (notice.isLast) job?.resolve(notice.result);
      else job?.onPiece?.(notice.result);
    }
    this.#watch();
  }

  async #pass({ job: id, pass, request }: Extract<Notice, { kind: 'pass' }>): Promise<void> {
    const job = this.#jobs.get(id);
    try {
      if (job?.onPass === undefined) throw new TypeError('the job has no pipeline');
      this.send({ kind: 'passed', pass, output: await job.onPass(request) });
    } catch (error) {
      job?.reject(error);
      this.send({ kind: 'cancel', job: id });
    }
  }

  #watch(): void {
    this.#cancelWatch?.();
    if (this.#jobs.size === 0) return;
    this.#cancelWatch = this.#options.clock.after(SILENCE_MS, () =>
      this.#fail(`did not answer within ${SILENCE_MS / 1000} s`),
    );
  }

  #fail(what: string): void {
    if (this.#isStopped) return;
    this.#options.log.error(
      { err: this.#stop(what) },
      'the worker for pretrained models stopped; the next request starts another',
    );
    void this.#worker.terminate();
  }

  #stop(what: string): Error {
    const error = new InferenceUnavailableError(`The worker for pretrained models ${what}.`);
    this.#isStopped = true;
    this.#cancelWatch?.();
    for (const { reject } of this.#jobs.values()) reject(error);
    this.#jobs.clear();
    return error;
  }
}

function errorOf({ name, reason, message, code }: WireError): Error {
  if (name === 'BadInputError') return new BadInputError(message, { code });
  if (name === 'OverloadedError') return new OverloadedError(message);
  return reason === '' ? new Error(message) : new BaseUnusableError(reason, message);
}
