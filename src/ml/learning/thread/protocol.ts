import type { MessagePort } from 'node:worker_threads';
import type { WireError } from '../../../lib/threads/index.ts';
import type { DataProgress } from '../../data/index.ts';
import type { Evaluation, Learner, LearnerInit, LearnerLog, Snapshot } from '../types.ts';
import type { PipelinePort } from './lora/remote-pipeline.ts';

/** The methods of Learner that the worker runs. Each calls the method of Engine with the same name. */
export const OPERATIONS = [
  'update',
  'message',
  'merge',
  'frame',
  'blend',
  'adopt',
  'evaluate',
  'analyze',
  'validate',
  'best',
  'snapshot',
  'load',
  'score',
  'predict',
  'validationRow',
  'repartition',
  'lend',
  'takeClaims',
  'openClaim',
  'repeat',
  'taskSetup',
  'openRound',
  'closeRound',
  'clearMomentum',
] as const satisfies readonly (keyof Learner)[];
export type Operation = (typeof OPERATIONS)[number];

type Arguments<O extends Operation> = Parameters<Learner[O]>;
type Result<O extends Operation> = Awaited<ReturnType<Learner[O]>>;

/** The operations as the worker implements them: synchronously. The worker adds the duration of `evaluate`. */
export type Operations = {
  readonly [O in Operation]: (...given: Arguments<O>) => O extends 'evaluate' ? Evaluation : Result<O>;
};

/** A LearnerInit without what stays on the main thread. */
export type WorkerOptions = Omit<
  LearnerInit,
  'log' | 'spent' | 'onProgress' | 'deadlineMilliseconds' | 'startStallMilliseconds' | 'embeddings' | 'pipeline'
> & {
  /** Leads to `LearnerInit.pipeline`. */
  readonly pipelinePort?: PipelinePort;
  /** Leads to `LearnerInit.embeddings`. */
  readonly keeperPort?: MessagePort;
  /** See joinStateBudget. */
  readonly sharers?: Int32Array;
};

export type Request = {
  readonly [O in Operation]: { readonly operation: O; readonly arguments: Arguments<O> };
}[Operation];

/** `start` is answered with Started, and `run` with one Answer for each request. */
export type Command = { readonly learner: number } & (
  | { readonly kind: 'start'; readonly options: WorkerOptions }
  | { readonly kind: 'run'; readonly requests: readonly Request[] }
  | { readonly kind: 'close' }
);

/** Undefined if the model was not started, because it is large and the worker has others. */
export type Started = Omit<Learner, Operation | 'ready' | 'close'> | undefined;

export type Answer = { readonly cpuSeconds: number } & ({ readonly result: unknown } | { readonly error: WireError });

export type Notice =
  /** The start goes on, since the worker has no other model. */
  | { readonly learner: number; readonly isLarge: true }
  | { readonly learner: number; readonly log: Parameters<LearnerLog> }
  | { readonly learner: number; readonly progress: DataProgress };

/** The memory of a message or a snapshot, to move it to the other thread instead of copying it; nothing for other values. */
export function memoryOf(value: unknown): ArrayBuffer[] {
  if (value instanceof Uint8Array) {
    const { buffer, byteLength } = value;
    // Short messages share their memory with other data.
    return buffer instanceof ArrayBuffer && buffer.byteLength === byteLength ? [buffer] : [];
  }
  const { tensors = [] } = (value ?? {}) as Partial<Snapshot>;
  return [...new Set(tensors.map(({ data }) => data.buffer as ArrayBuffer))];
}
