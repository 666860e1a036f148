import type { CodeMethod, Metrics } from '../../api/index.ts';
import type { TensorStream, TensorTypes } from '../../lib/codec/index.ts';
import type { PartitionSlot } from '../data/index.ts';
import type { ReceivedWeights } from './model/held-weights.ts';

export interface CodeStarted {
  /** The first weights, sorted by name. The caller disposes of them. */
  readonly weights: ReceivedWeights;
  /** Undefined if the code trains until it says that it has finished. */
  readonly rounds: number | undefined;
  /** Digest of the tensors that are not exchanged. */
  readonly frozen: string | undefined;
  /** Only in common rounds. */
  readonly method?: CodeMethod | undefined;
  /** Whether it can judge weights. */
  readonly hasScores?: boolean;
}

export interface CodeTrained {
  /** Sorted by name. The caller disposes of them. Absent if the privacy budget has had no step left. */
  readonly weights?: ReceivedWeights;
  readonly rows: number | undefined;
  readonly loss: number;
  readonly isFinished: boolean;
  /** In common rounds: it has trained nothing, so its weights must not count. */
  readonly isIdle?: boolean;
}

export interface CodeEvaluated {
  /** NaN if the code has given a number that is not finite. Undefined if it has none, which only common rounds allow. */
  readonly loss: number | undefined;
  /** With `code.best`: its metric, with the sign that makes lower better. */
  readonly rank?: number | undefined;
  readonly metrics: Metrics;
  readonly otherMetrics: Readonly<Record<string, number>>;
}

/**
 * The code of a Model with `spec.code`, as one learner sees it. Calls are made one at a time, and the first is `start`. Each rejects with
 * CodeFailedError or CodeGoneError.
 */
export interface TrainingCode {
  /** Where its weights wait. Whatever is in it is deleted before `start`. */
  readonly folder: string;
  start(slot: PartitionSlot): Promise<CodeStarted>;
  /** @param round counted from 1 */
  train(weights: TensorStream, round: number, slot: PartitionSlot): Promise<CodeTrained>;
  /** An error of the code is a result here, since the weights of a peer may have caused it. @param round the number of finished rounds */
  evaluate(weights: TensorStream, round: number): Promise<CodeEvaluated | { readonly error: string }>;
  /** See Learner.judge. Undefined too if the code raises an error. */
  judge(weights: TensorStream): Promise<readonly number[] | undefined>;
  /**
   * Gives the code the result of the run, and waits until it has saved its files.
   * @param round that of these weights @returns why a fresh model with the pulled file does not give the printed figure, if it does not
   */
  finish(weights: TensorStream, round: number, printed?: Printed): Promise<string | undefined>;
  /** Rejects if the code that has started is no longer there. */
  check(): Promise<void>;
}

/** The metric by which versions are chosen, with this site's figures of the result and of the first weights. */
export interface Printed {
  readonly metric: string;
  readonly result: number;
  readonly first: number | undefined;
}

/** The result of a run, as this site sees it. */
export interface RunEnd {
  /** All that the code has measured, by name. */
  readonly metrics: Readonly<Record<string, number>>;
  readonly warnings: readonly string[];
  /** See TrainingCode.finish. */
  readonly mismatch?: string | undefined;
}

/** What is known of the code once it has started. */
export interface CodeFacts extends Omit<CodeStarted, 'weights'> {
  /** Of the first weights. */
  readonly types?: TensorTypes;
}
