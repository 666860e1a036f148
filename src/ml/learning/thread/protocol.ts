import type { MessagePort } from 'node:worker_threads';
import type { WireError } from '../../../lib/threads/index.ts';
import type { DataProgress } from '../../data/index.ts';
import type { LearnerFacts, LearnerInit, LearnerLog, Snapshot } from '../types.ts';
import type { BlockingPort } from './blocking-call.ts';
import type { OperationsOf } from './core/feature.ts';
import type { RequestOf } from './core/operation.ts';
import { coreOperations } from './core/operations.ts';
import { FEATURES } from './features/list.ts';

export type Operations = typeof coreOperations & OperationsOf<typeof FEATURES>;

/** The declarations of the core and of all features. The client and the dispatch in the thread both follow them. */
export const OPERATIONS: Operations = Object.assign(
  {},
  coreOperations,
  ...FEATURES.map(({ operations }) => operations),
);

/** A LearnerInit without what stays on the main thread. */
export type WorkerOptions = Omit<
  LearnerInit,
  | 'log'
  | 'spent'
  | 'onProgress'
  | 'deadlineMilliseconds'
  | 'startStallMilliseconds'
  | 'embeddings'
  | 'pipeline'
  | 'code'
> & {
  /** Leads to `LearnerInit.pipeline`. */
  readonly pipelinePort?: BlockingPort;
  /** Leads to `LearnerInit.embeddings`. */
  readonly keeperPort?: MessagePort;
  /** See joinStateBudget. */
  readonly sharers?: Int32Array;
};

export type Request = RequestOf<Operations>;

/** `start` is answered with Started, and `run` with one Answer for each request. */
export type Command = { readonly learner: number } & (
  | { readonly kind: 'start'; readonly options: WorkerOptions }
  | { readonly kind: 'run'; readonly requests: readonly Request[] }
  | { readonly kind: 'close' }
);

/** Undefined if the model was not started, because it is large and the worker has others. */
export type Started = LearnerFacts | undefined;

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
