import { toError, untilAborted } from '../../../lib/base/index.ts';
import { batched, fromWire } from '../../../lib/threads/index.ts';
import { ModelError } from '../../data/index.ts';
import { LearnerMovedError, LearnerStoppedError } from '../errors.ts';
import { LEARNING_ERRORS } from '../thread-errors.ts';
import type { LearnerFacts, LearnerInit, TrainingBackend } from '../types.ts';
import type { Client } from './core/operation.ts';
import { servePipeline } from './lora/remote-pipeline.ts';
import {
  type Answer,
  memoryOf,
  type Notice,
  OPERATIONS,
  type Operations,
  type Request,
  type Started,
  type WorkerOptions,
} from './protocol.ts';
import { serveKeeper } from './remote-keeper.ts';
import { loadMeter, TrainingThreads } from './sharing.ts';
import { joinStateBudget } from './state-budget.ts';
import type { Tenant, TrainingThread } from './training-thread.ts';

/** For the calls of one batch together. */
const DEFAULT_DEADLINE_MS = 60_000;
/** How long a start may make no progress: loading TensorFlow on a busy core takes a while. Reading data counts as progress. */
const START_STALL_MS = 180_000;
/** Both times are longer by this factor with a transformer: loading it, an update or an evaluation can take minutes on a busy core. */
const PRETRAINED_PATIENCE = 15;
/** LoRA gives a sign of life between rows. Rows with more tokens than this get more time. */
const PATIENCE_TOKENS = 256;

/**
 * One model in training, in a worker thread. Calls run one at a time, in order. After `close`, or when the
 * worker has crashed, every call rejects with LearnerStoppedError. Its other methods are the operations of the core and of the features.
 */
export interface Learner extends LearnerFacts, Client<Operations> {
  /**
   * While this stays the same, so do the weights, and they need not be saved or evaluated again. No two learners share one.
   * Undefined once calls are refused, so that the next call is made and shows why.
   */
  readonly revision?: number | object | undefined;
  /** Resolves when data and model are loaded; rejects with DataError or ModelError. */
  ready(): Promise<void>;
  close(): Promise<void>;
}

let nextId = 0;
let nextRevision = 0;

export function createThreadLearner(init: LearnerInit, threads = new TrainingThreads()): Learner {
  const client = new WorkerClient(init, threads);
  const methods = Object.keys(OPERATIONS).map((operation) => [
    operation,
    (...given: unknown[]) => client.call({ operation, arguments: given } as Request),
  ]);
  return Object.assign(client, Object.fromEntries(methods) as Client<Operations>);
}

/** Finds a thread for the model, and sends its calls there. */
class WorkerClient implements Omit<Learner, keyof Operations>, Tenant {
  readonly id = nextId++;
  readonly name: string;
  backend: TrainingBackend = 'cpu';
  maxMessageBytes = 0;
  maxStateBytes = 0;
  misfits: readonly string[] = [];
  input: Learner['input'];
  audit: Learner['audit'];
  split: Learner['split'];
  /** Not all of it, which would keep the data files in memory. */
  readonly #init: Pick<LearnerInit, 'model' | 'log' | 'spent' | 'onProgress'>;
  readonly #threads: TrainingThreads;
  readonly #limits: { readonly callMs: number; readonly startMs: number };
  readonly #isBusyAfter: ReturnType<typeof loadMeter>;
  readonly #stopped = new AbortController();
  readonly #started: Promise<TrainingThread>;
  /** Each learner has one batch under way, so those of a thread take turns. */
  readonly #send = batched(
    (requests: Request[]) => untilAborted(this.#run(requests), this.#stopped.signal),
    queueMicrotask,
  );
  readonly #hasTakenThread = Promise.withResolvers<void>();
  #thread: TrainingThread | undefined;
  #left: Promise<void> | undefined;
  #mustMove = false;
  #revision = nextRevision++;
  /** What the start does, for messages. */
  #activity = 'started';

  constructor(init: LearnerInit, threads: TrainingThreads) {
    const { log, spent, onProgress, deadlineMilliseconds, startStallMilliseconds, embeddings, pipeline, ...rest } =
      init;
    const { model } = init;
    this.name = model.name;
    this.#init = { model, log, spent, onProgress };
    this.#threads = threads;
    this.#isBusyAfter = loadMeter(threads.clock);
    const patience = model.spec.architecture.pretrained === undefined ? 1 : PRETRAINED_PATIENCE;
    const tokens = model.spec.architecture.pretrained?.lora?.maxLength ?? 0;
    this.#limits = {
      callMs: deadlineMilliseconds ?? DEFAULT_DEADLINE_MS * patience * Math.max(1, tokens / PATIENCE_TOKENS),
      startMs: startStallMilliseconds ?? START_STALL_MS * patience,
    };
    const { signal } = this.#stopped;
    const options = {
      ...rest,
      ...(embeddings && { keeperPort: serveKeeper(embeddings, (error) => this.#end(toError(error))) }),
      ...(pipeline && { pipelinePort: servePipeline(pipeline) }),
      ...(init.audit && model.spec.learning.audit && { sharers: joinStateBudget(signal) }),
    };
    this.#started = untilAborted(this.#place(options, threads.mayShare(init)), signal);
    this.#started.catch((error: unknown) => this.#end(toError(error)));
  }

  get revision(): number | undefined {
    return this.#mustMove || this.#stopped.signal.aborted ? undefined : this.#revision;
  }

  async ready(): Promise<void> {
    await this.#started;
  }

  async close(): Promise<void> {
    this.#stop('was closed');
    await this.#left;
  }

  async call(request: Request): Promise<unknown> {
    if (this.#mustMove && OPERATIONS[request.operation].isRefusedWhenTooBusy)
      throw new LearnerMovedError(`Model ${this.name} is too busy to share a training thread, and gets its own.`);
    // Calls run in order, so every later one sees this change.
    if (!OPERATIONS[request.operation].keepsWeights) this.#revision = nextRevision++;
    const answer = await this.#send(request);
    this.#init.spent?.(request.operation, answer.cpuSeconds);
    if (this.#thread?.isOpen === true && this.#isBusyAfter(answer.cpuSeconds)) this.#outgrow(this.#thread.size === 1);
    if ('error' in answer) throw fromWire(answer.error, LEARNING_ERRORS);
    return answer.result;
  }

  onNotice(notice: Notice): void {
    if ('log' in notice) this.#init.log(...notice.log);
    else if ('isLarge' in notice) this.#outgrow(true);
    else {
      this.#activity = `read ${notice.progress.file}`;
      this.#init.onProgress?.(notice.progress);
    }
  }

  onFailure({ message, cause }: Error, suspect: Tenant): void {
    if (suspect === this) this.#threads.isolate(this.#init.model);
    // Another model may have used up the memory, so only a failure in a thread of its own counts as a crash.
    const moved = `A shared training thread ${message}. It was running model ${suspect.name}, which now gets its own.`;
    if (this.#thread?.size === 1) this.#stop(message, cause);
    else this.#end(new LearnerMovedError(moved, { cause }));
  }

  async #place(options: WorkerOptions, mayShare: boolean): Promise<TrainingThread> {
    const { signal } = this.#stopped;
    if (mayShare) {
      let starting: Promise<void> | undefined;
      await this.#threads.share(options.backend, signal, (thread) => {
        starting = this.#start(thread, options);
        return Promise.race([starting, this.#hasTakenThread.promise]);
      });
      await starting;
      if (this.#thread !== undefined && !this.#mustMove) return this.#thread;
      await this.#thread?.leave(this);
      this.#mustMove = false;
      signal.throwIfAborted();
    }
    const thread = this.#threads.create();
    thread.isTaken = true;
    await this.#start(thread, options);
    return thread;
  }

  async #start(thread: TrainingThread, options: WorkerOptions): Promise<void> {
    this.#thread = thread;
    thread.join(this);
    const ports = [options.keeperPort, options.pipelinePort?.port].filter((port) => port !== undefined);
    try {
      const facts = await thread.call<Started>(
        { kind: 'start', learner: this.id, options },
        {
          // Otherwise another thread may need the weights.
          transfer: thread.isTaken ? [...memoryOf(options.resume), ...ports] : [],
          silenceMs: this.#limits.startMs,
          hung: (seconds) => `did not advance for ${seconds} s while it ${this.#activity}`,
        },
      );
      Object.assign(this, facts);
      if (facts === undefined) this.#outgrow(false);
    } catch (error) {
      // Its retries must not burden others. Wrong data cost little, and may be those of many models at once.
      if (error instanceof ModelError && options.resume === undefined) this.#threads.isolate(this.#init.model);
      // At once, so that nobody joins a thread in which only this start has run.
      this.#end(toError(error));
    }
  }

  #outgrow(isAlone: boolean): void {
    this.#threads.isolate(this.#init.model);
    this.#mustMove = !isAlone;
    if (!isAlone || this.#thread === undefined) return;
    this.#thread.isTaken = true;
    this.#hasTakenThread.resolve();
  }

  async #run(requests: readonly Request[]): Promise<readonly Answer[]> {
    const thread = await this.#started;
    this.#stopped.signal.throwIfAborted();
    const moved = requests.filter(({ operation }) => OPERATIONS[operation].movesFirstArgument);
    return thread.call(
      { kind: 'run', learner: this.id, requests },
      {
        transfer: moved.flatMap((request) => memoryOf(request.arguments[0])),
        silenceMs: this.#limits.callMs,
        hung: (seconds) => `did not answer ${requests[0]?.operation} within ${seconds} s`,
      },
    );
  }

  #stop(what: string, cause?: unknown): void {
    const message = `The training worker of model ${this.name} ${what}. Create a new learner to continue.`;
    this.#end(new LearnerStoppedError(message, { cause }));
  }

  /** The first reason is kept. */
  #end(error: Error): void {
    this.#stopped.abort(error);
    this.#left ??= this.#thread?.leave(this);
  }
}
