import type { Metrics } from '../../api/index.ts';
import type { NamedTensor } from '../../lib/codec/index.ts';
import type { PartitionSlot } from '../data/index.ts';

export interface CodeStarted {
  /** The first weights, sorted by name. They follow one another in shared memory, in which later calls pass their weights without a copy. */
  readonly tensors: readonly NamedTensor[];
  /** Undefined if the code trains until it says that it has finished. */
  readonly rounds: number | undefined;
  /** Digest of the tensors that are not exchanged. */
  readonly frozen: string | undefined;
}

export interface CodeTrained {
  /** Sorted by name. */
  readonly tensors: readonly NamedTensor[];
  readonly rows: number | undefined;
  readonly loss: number;
  readonly isFinished: boolean;
}

export interface CodeEvaluated {
  /** NaN if the code has given no finite number. */
  readonly loss: number;
  readonly metrics: Metrics;
  readonly otherMetrics: Readonly<Record<string, number>>;
}

/**
 * The code of a Model with `spec.code`, as one learner sees it. Calls are made one at a time, and the first is `start`. Each rejects with
 * CodeFailedError or CodeGoneError.
 */
export interface TrainingCode {
  start(slot: PartitionSlot): Promise<CodeStarted>;
  /** @param tensors are overwritten by the trained ones, also if it rejects @param round counted from 1 */
  train(tensors: readonly NamedTensor[], round: number, slot: PartitionSlot): Promise<CodeTrained>;
  /** An error of the code is a result here, since the weights of a peer may have caused it. @param round the number of finished rounds */
  evaluate(tensors: readonly NamedTensor[], round: number): Promise<CodeEvaluated | { readonly error: string }>;
  /** Rejects if the code that has started is no longer there. */
  check(): Promise<void>;
}

/** What is known of the code once it has started. */
export interface CodeFacts extends Omit<CodeStarted, 'tensors'> {
  /** The loss of the first weights. */
  readonly baselineLoss: number;
}
