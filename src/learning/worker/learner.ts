import type { EventEmitter } from 'node:events';
import { MessageChannel, type MessagePort, Worker } from 'node:worker_threads';
import { toError } from '../../base/index.ts';
import type { DataProgress } from '../../data/index.ts';
import { StallTimer } from '../../data/index.ts';
import { startComputeThread } from '../../graph/index.ts';
import { LearnerStoppedError } from '../errors.ts';
import type { EmbeddingKeeper } from '../head/embedding-keeper.ts';
import type { Learner, LearnerInit, LearnerLog, ModelInput, TrainingBackend } from '../types.ts';
import { servePipeline } from './lora/remote-pipeline.ts';
import {
  type Arguments,
  fromWire,
  memoryOf,
  OPERATIONS,
  type Operation,
  type Report,
  type Request,
  type Result,
  type WorkerOptions,
} from './protocol.ts';
import { serveKeeper } from './remote-keeper.ts';
import { joinStateBudget } from './state-budget.ts';

const second = 1000;
/** Includes the wait for earlier calls. */
const DEFAULT_DEADLINE_MS = 60 * second;
/** How long a start may make no progress: loading TensorFlow on a busy core takes a while. Reading data counts as progress. */
const START_STALL_MS = 180 * second;
/** Both times are longer by this factor with a transformer: loading it, an update or an evaluation can take minutes on a busy core. */
const PRETRAINED_PATIENCE = 15;
/** Limits the JavaScript heap of the worker. Tables and weights are outside of it. */
export const WORKER_LIMITS = { maxYoungGenerationSizeMb: 8, maxOldGenerationSizeMb: 256 } as const;

/** Calls whose messages and snapshots are moved to the worker, because copies of a large model need much memory. */
const MOVED: ReadonlySet<Operation> = new Set(['merge', 'load', 'score', 'validate', 'evaluate']);

interface Pending {
  readonly operation: Operation;
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: Error) => void;
  /** Ends the worker if the call takes too long; none before the worker is ready. */
  timer: NodeJS.Timeout | undefined;
}

/** What the learner needs of the thread that trains. */
export type TrainingThread = Pick<Worker, 'postMessage' | 'terminate'> & Pick<EventEmitter, 'on'>;

/** Starts the training worker of one model. The caller awaits `ready` and, in the end, `close`. */
export function createLearner(init: LearnerInit, startThread = startWorker): Learner {
  const client = new WorkerClient(init, startThread);
  const methods = OPERATIONS.map((name) => [name, (...given: Arguments<Operation>) => client.call(name, given)]);
  return Object.assign(client, Object.fromEntries(methods) as Pick<Learner, Operation>);
}

function startWorker(name: string, workerData: WorkerOptions): TrainingThread {
  // The worker has the extension of this file: .ts as source, .js when compiled.
  const extension = import.meta.url.endsWith('.ts') ? 'ts' : 'js';
  return startComputeThread(
    () =>
      new Worker(new URL(`./worker.${extension}`, import.meta.url), {
        workerData,
        transferList: [
          ...memoryOf(workerData.resume),
          ...(workerData.keeperPort === undefined ? [] : [workerData.keeperPort]),
          ...(workerData.pipelinePort === undefined ? [] : [workerData.pipelinePort.port]),
        ],
        resourceLimits: WORKER_LIMITS,
        // Flags of the process (a test runner's loaders) are not for the worker.
        execArgv: [],
        name: `learner ${name}`,
      }),
  );
}

/** Sends calls to the worker, and stops it if it hangs. */
class WorkerClient implements Omit<Learner, Operation> {
  misfits: readonly string[] = [];
  readonly #worker: TrainingThread;
  readonly #name: string;
  readonly #log: LearnerLog;
  readonly #spent: LearnerInit['spent'];
  readonly #deadline: number;
  readonly #pending = new Map<number, Pending>();
  /** Calls of this turn of the event loop. They are sent and answered together, because each message wakes a thread. */
  readonly #queued: Request[] = [];
  readonly #ready = Promise.withResolvers<void>();
  readonly #startTimer: StallTimer;
  readonly #onProgress: LearnerInit['onProgress'];
  readonly #budget: ReturnType<typeof joinStateBudget> | undefined;
  /** What is being read, for messages. */
  #reading: DataProgress | undefined;
  #backend: TrainingBackend = 'cpu';
  #maxMessageBytes = 0;
  #input: ModelInput | undefined;
  #audit: Learner['audit'];
  #split: Learner['split'];
  #maxStateBytes = 0;
  #isReady = false;
  #nextId = 0;
  /** Why the learner has stopped. */
  #stopped: Error | undefined;

  constructor(init: LearnerInit, startThread: typeof startWorker) {
    const { log, spent, onProgress, deadlineMilliseconds, startStallMilliseconds, embeddings, pipeline, ...rest } =
      init;
    this.#name = init.model.name;
    this.#log = log;
    this.#spent = spent;
    this.#onProgress = onProgress;
    const patience = init.model.spec.architecture.pretrained === undefined ? 1 : PRETRAINED_PATIENCE;
    this.#deadline = deadlineMilliseconds ?? DEFAULT_DEADLINE_MS * patience;
    // Without this a failure before ready() is called would end the process.
    this.#ready.promise.catch(() => undefined);
    this.#budget = init.audit && init.model.spec.learning.audit && joinStateBudget();
    this.#worker = startThread(init.model.name, {
      ...rest,
      ...(embeddings && { keeperPort: this.#portTo(embeddings) }),
      ...(pipeline && { pipelinePort: servePipeline(pipeline) }),
      ...(this.#budget && { sharers: this.#budget.sharers }),
    });
    this.#worker.on('message', (reports: readonly Report[]) => {
      for (const report of reports) this.#onReport(report);
    });
    this.#worker.on('error', (error) => this.#stop(`crashed: ${error.message}`, error));
    this.#worker.on('exit', (code) => this.#stop(`ended with code ${code}`));
    const stall = startStallMilliseconds ?? START_STALL_MS * patience;
    this.#startTimer = new StallTimer(stall, () => {
      const where = this.#reading === undefined ? 'while it started' : `while it read ${this.#reading.file}`;
      this.#kill(`did not advance for ${stall / second} s ${where}`);
    });
  }

  get backend(): TrainingBackend {
    return this.#backend;
  }

  get maxMessageBytes(): number {
    return this.#maxMessageBytes;
  }

  get input(): ModelInput | undefined {
    return this.#input;
  }

  get audit(): Learner['audit'] {
    return this.#audit;
  }

  get split(): Learner['split'] {
    return this.#split;
  }

  get maxStateBytes(): number {
    return this.#maxStateBytes;
  }

  ready(): Promise<void> {
    return this.#ready.promise;
  }

  async close(): Promise<void> {
    this.#stop('was closed');
    await this.#worker.terminate();
  }

  call<O extends Operation>(operation: O, given: Arguments<O>): Promise<Result<O>> {
    if (this.#stopped !== undefined) return Promise.reject(this.#stopped);
    const id = this.#nextId++;
    return new Promise<Result<O>>((resolve, reject) => {
      const timer = this.#isReady ? this.#deadlineOf(operation) : undefined;
      this.#pending.set(id, { operation, resolve: resolve as (result: unknown) => void, reject, timer });
      if (this.#queued.length === 0) queueMicrotask(() => this.#post(this.#queued.splice(0)));
      this.#queued.push({ id, operation, arguments: given } as Request);
    });
  }

  #portTo(keeper: EmbeddingKeeper): MessagePort {
    const { port1, port2 } = new MessageChannel();
    serveKeeper(port1, keeper, (error) => {
      this.#end(toError(error));
      void this.#worker.terminate();
    });
    return port2;
  }

  #deadlineOf(operation: Operation): NodeJS.Timeout {
    return setTimeout(
      () => this.#kill(`did not answer ${operation} within ${this.#deadline / second} s`),
      this.#deadline,
    );
  }

  #post(requests: readonly Request[]): void {
    try {
      const moved = requests.filter(({ operation }) => MOVED.has(operation));
      this.#worker.postMessage(
        requests,
        moved.flatMap((request) => memoryOf(request.arguments[0])),
      );
    } catch (error) {
      // A value cannot be cloned, such as a function: only the call with it fails.
      if (requests.length > 1) for (const request of requests) this.#post([request]);
      else for (const { id } of requests) this.#settle(id)?.reject(toError(error));
    }
  }

  #onReport(report: Report): void {
    switch (report.kind) {
      case 'ready':
        this.#startTimer.stop();
        for (const pending of this.#pending.values()) pending.timer = this.#deadlineOf(pending.operation);
        this.#backend = report.backend;
        this.#maxMessageBytes = report.maxMessageBytes;
        this.#input = report.input;
        this.misfits = report.misfits ?? [];
        this.#audit = report.audit;
        this.#split = report.split;
        this.#maxStateBytes = report.maxStateBytes;
        this.#isReady = true;
        this.#ready.resolve();
        return;
      case 'unready':
        this.#end(fromWire(report.error));
        return;
      case 'log':
        this.#log(...report.entry);
        return;
      case 'progress':
        this.#startTimer.advance();
        this.#reading = report.progress;
        this.#onProgress?.(report.progress);
        return;
      case 'done':
        this.#answered(report)?.resolve(report.result);
        return;
      case 'failed':
        this.#answered(report)?.reject(fromWire(report.error));
        return;
    }
  }

  #answered({ id, cpuSeconds }: { readonly id: number; readonly cpuSeconds: number }): Pending | undefined {
    const pending = this.#settle(id);
    if (pending !== undefined) this.#spent?.(pending.operation, cpuSeconds);
    return pending;
  }

  #settle(id: number): Pending | undefined {
    const pending = this.#pending.get(id);
    if (pending !== undefined) clearTimeout(pending.timer);
    this.#pending.delete(id);
    return pending;
  }

  #kill(what: string): void {
    this.#stop(what);
    void this.#worker.terminate();
  }

  #stop(what: string, cause?: Error): void {
    this.#end(
      new LearnerStoppedError(`The training worker of model ${this.#name} ${what}. Create a new learner to continue.`, {
        cause,
      }),
    );
  }

  /** Keeps the first reason: later ones, such as the exit after a crash, say less. */
  #end(error: Error): void {
    if (this.#stopped !== undefined) return;
    this.#stopped = error;
    this.#budget?.leave();
    this.#startTimer.stop();
    this.#ready.reject(error);
    for (const id of [...this.#pending.keys()]) this.#settle(id)?.reject(error);
  }
}
