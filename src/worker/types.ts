import type { Clock, Random } from '../lib/base/index.ts';
import type { BaseModel, WorkerTask } from '../ml/learning/index.ts';
import type { WorkerInvitation, WorkerPlace } from '../network/membership/index.ts';
import type { connectToHost, ResultOutcome } from '../network/overlay/index.ts';

export interface WorkerLimits {
  /** Cores, on average over a task and the rest after it. */
  readonly cpus: number;
  /** Resident bytes of the worker and its child together. */
  readonly memory: number;
  /** Bytes of all cached bases. */
  readonly disk: number;
}

/** What a lender is told. All texts are safe to print. */
export type WorkerEvent =
  | { readonly kind: 'connected'; readonly host: string; readonly address: string }
  | { readonly kind: 'download'; readonly bytes: number; readonly total: number }
  | { readonly kind: 'loading' }
  | { readonly kind: 'loaded'; readonly weights: number; readonly backend: string }
  | { readonly kind: 'waiting'; readonly reason: 'full' | 'idle' | 'unable' | 'unfunded' | 'paused' | 'finished' }
  | { readonly kind: 'task'; readonly outcome: ResultOutcome; readonly rows: number; readonly ms: number }
  /** The worker goes on. */
  | { readonly kind: 'problem' | 'disconnected'; readonly message: string };

export interface TaskProcessOptions extends Pick<WorkerOptions, 'limits' | 'env' | 'clock' | 'onEvent' | 'signal'> {
  readonly setup: Uint8Array;
  readonly base: BaseModel | undefined;
  /** Called with the CPU time since the last call. */
  readonly onCpu: (ms: number) => void;
}

/** A model that is loaded in a child process. */
export interface TaskProcess {
  readonly backend: string;
  readonly maxStartBytes: number;
  /** Undefined if the task has diverged. After an error, only `close` may be called. @throws WorkerError, or the signal's reason */
  compute(task: WorkerTask, timeoutMs: number): Promise<Uint8Array | undefined>;
  close(): Promise<void>;
}

export interface WorkerOptions {
  readonly invitation: WorkerInvitation;
  /** For an enlisted worker: the addresses and hosts that its offer names now. */
  readonly offered?: () => WorkerPlace;
  /** Such as `0.4.0`. */
  readonly release: string;
  /** For cached bases. Workers may share it. */
  readonly folder: string;
  readonly limits: WorkerLimits;
  /** The child gets only the variables that runtimes and drivers need. */
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly clock: Clock;
  readonly random: Random;
  readonly onEvent: (event: WorkerEvent) => void;
  readonly signal: AbortSignal;
  /** Default: processCpuMs. */
  readonly cpuMs?: () => number;
  /** Default: connectToHost. */
  readonly connect?: typeof connectToHost;
  /** Default: startTaskProcess. */
  readonly startProcess?: (options: TaskProcessOptions) => Promise<TaskProcess>;
}
