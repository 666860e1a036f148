import type { Clock, Log } from '../../../lib/base/index.ts';
import { type ExpectedErrors, fromWire, startWorker, Thread, type WorkerHandle } from '../../../lib/threads/index.ts';
import { BadInputError } from '../../data/index.ts';
import { BaseUnusableError, InferenceUnavailableError, OverloadedError } from '../errors.ts';
import type { Pass, PassResult, QueueState, Work } from '../types.ts';
import type { Command, Notice, PretrainedWorkerOptions, Result } from './protocol.ts';

/** Loading a large model takes minutes. Each converted tensor starts this time anew. */
const SILENCE_MS = 600_000;

/** Any other error with a reason, such as a PretrainedError, says what is wrong with the base. */
const JOB_ERRORS: ExpectedErrors = {
  classes: { BadInputError, OverloadedError },
  translate: ({ reason, message }) => (reason === '' ? undefined : new BaseUnusableError(reason, message)),
};

/** Its heap has the tokenizers. */
export const startPretrainedWorker = (workerData: PretrainedWorkerOptions): WorkerHandle =>
  startWorker(new URL('./worker.ts', import.meta.url), { name: 'pretrained', heapMb: 768, workerData });

export interface PretrainedThreadOptions {
  readonly clock: Clock;
  readonly log: Log;
  readonly onBatch?: ((inputs: number) => void) | undefined;
}

interface Job extends PromiseWithResolvers<Result> {
  readonly onPiece: ((piece: Result) => void) | undefined;
  readonly onPass: ((pass: Pass) => Promise<PassResult>) | undefined;
}

/** Sends jobs to one worker for pretrained models. A job is a call, whose results arrive as notices. */
export class PretrainedThread extends Thread<Command, Notice> {
  /** Ids of the weights that the worker has. */
  readonly held = new Set<number>();
  /** As the worker has last reported it. */
  queue: QueueState | undefined;
  readonly #jobs = new Map<number, Job>();
  #nextJob = 0;

  constructor(worker: WorkerHandle, options: PretrainedThreadOptions) {
    const { clock, log } = options;
    super(worker, {
      clock,
      stoppedError: (what) => new InferenceUnavailableError(`The worker for pretrained models ${what}.`),
      onNotice: (notice) => this.#onNotice(notice, options),
      onFailure: (err) =>
        log.error({ err }, 'the worker for pretrained models stopped; the next request starts another'),
    });
  }

  get isIdle(): boolean {
    return this.held.size === 0 && this.#jobs.size === 0;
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
    this.#jobs.set(id, job);
    this.call({ kind: 'start', job: id, weights, work }, { silenceMs: SILENCE_MS }).catch((error: unknown) => {
      this.#jobs.delete(id);
      job.reject(error);
    });
    if (signal?.aborted === true) cancel();
    signal?.addEventListener('abort', cancel);
    return job.promise.finally(() => signal?.removeEventListener('abort', cancel));
  }

  override close(): Promise<void> {
    return super.close({ kind: 'close' });
  }

  #onNotice(notice: Notice, { log, onBatch }: PretrainedThreadOptions): void {
    if (notice.kind === 'batch') onBatch?.(notice.inputs);
    else if (notice.kind === 'queue') this.queue = notice.state;
    else if (notice.kind === 'pass') void this.#pass(notice);
    else if (notice.kind === 'log') log[notice.entry[0]](notice.entry[2] ?? {}, notice.entry[1]);
    else {
      const job = this.#jobs.get(notice.job);
      if (notice.kind === 'failed' || notice.isLast) this.#jobs.delete(notice.job);
      if (notice.kind === 'failed') job?.reject(fromWire(notice.error, JOB_ERRORS));
      else if (notice.isLast) job?.resolve(notice.result);
      else job?.onPiece?.(notice.result);
    }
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
}
