import { systemClock, untilAborted } from '../../../lib/base/index.ts';
import { startWorker, Thread } from '../../../lib/threads/index.ts';
import { LearnerStoppedError } from '../errors.ts';
import type { Replay, WorkerTask } from '../rounds/types.ts';
import { HEAP_MB } from '../thread/sharing.ts';
import { LEARNING_ERRORS } from '../thread-errors.ts';
import type { BackendName, BaseModel, LearnerLog, TrainingBackend } from '../types.ts';

/** The thread gives a sign of life between batches. Loading a large base, or one long row, can take this long on a busy core. */
const SILENCE_MS = 45 * 60_000;

export interface TaskRunnerOptions {
  /** TaskSetup.bytes. */
  readonly setup: Uint8Array;
  /** With TaskSetup.needsBase. */
  readonly base?: BaseModel | undefined;
  /** Default: the best that loads. MURMURATION_WEBGPU allows a GPU. */
  readonly backend?: BackendName | undefined;
  /** For a pretrained base on a CPU. Default: one for each core. */
  readonly threads?: number | undefined;
  readonly maxWeights?: number | undefined;
  /** In bytes. A model that needs more is refused before it is loaded. */
  readonly memoryLimit?: number | undefined;
  readonly log: LearnerLog;
  /** Called after each batch. */
  readonly onBatch?: (() => void) | undefined;
}

/** Calls run one at a time, and their arguments are copied. After a crash or `close`, they reject with LearnerStoppedError. */
export interface TaskThread {
  readonly backend: TrainingBackend;
  /** The size of the largest valid `WorkerTask.start`. */
  readonly maxStartBytes: number;
  /** Rejects with ModelError if the task is invalid, and with TrainingDivergedError if it has no result. */
  compute(task: WorkerTask): Promise<Uint8Array>;
  /** Never rejects because of the result. */
  replay(task: WorkerTask, result: Uint8Array): Promise<Replay>;
  /** A stricter replay, for evidence. Rejects with ModelError if the task is invalid. @param seed of its noise */
  examine(task: WorkerTask, result: Uint8Array, seed: number): Promise<Replay>;
  close(): Promise<void>;
}

export type TaskCommand =
  | { readonly kind: 'start'; readonly options: Omit<TaskRunnerOptions, 'log' | 'onBatch'> }
  | { readonly kind: 'compute'; readonly task: WorkerTask }
  | { readonly kind: 'examine'; readonly task: WorkerTask; readonly result: Uint8Array; readonly seed: number }
  | { readonly kind: 'replay'; readonly task: WorkerTask; readonly result: Uint8Array };

/** Without `log`, it is a sign of life. */
export interface TaskNotice {
  readonly log?: Parameters<LearnerLog>;
}

/**
 * Loads the model of a setup in a thread of its own, so that replays do not hold up training.
 * @param signal ends only the start
 * @throws BackendUnavailableError, ModelError, PretrainedError
 */
export async function startTaskThread(
  { log, ...options }: Omit<TaskRunnerOptions, 'onBatch'>,
  signal: AbortSignal,
): Promise<TaskThread> {
  const worker = startWorker(new URL('./task-worker.ts', import.meta.url), { name: 'tasks', heapMb: HEAP_MB });
  const thread = new Thread<TaskCommand, TaskNotice>(worker, {
    clock: systemClock,
    errors: LEARNING_ERRORS,
    stoppedError: (what, cause) => new LearnerStoppedError(`The thread that computes tasks ${what}.`, cause),
    onNotice: (notice) => notice.log && log(...notice.log),
  });
  const call = <Result>(command: TaskCommand): Promise<Result> => thread.call(command, { silenceMs: SILENCE_MS });
  try {
    return {
      ...(await untilAborted(call<Pick<TaskThread, 'backend' | 'maxStartBytes'>>({ kind: 'start', options }), signal)),
      compute: (task) => call({ kind: 'compute', task }),
      replay: (task, result) => call({ kind: 'replay', task, result }),
      examine: (task, result, seed) => call({ kind: 'examine', task, result, seed }),
      close: () => thread.close(),
    };
  } catch (error) {
    await thread.close();
    throw error;
  }
}
