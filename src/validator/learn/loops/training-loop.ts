import type { CommonRounds } from './common-rounds/types.ts';

/**
 * Trains one learner, and exchanges its weights with other validators. docs/how-it-works.md compares the loops, and the spec chooses one.
 * A loop omits the optional properties that do not apply to it.
 *
 * Guarantees, which test/unit/validator/learn/loops/all-loops.medium.test.ts checks for each loop
 * - The updates of all validators add up, however small they are.
 * - A convicted peer does not count.
 * - With `learning.weighByRows`, a smaller site counts less.
 * - Except in common rounds, a distrusted peer counts less, and a false number of rows gives no model more weight than an honest one has.
 * - Nothing is trained while a gate is closed, or after the end of `run`.
 */
export interface TrainingLoop {
  /** Runs until aborted. Rejects when the learner stops. */
  run(signal: AbortSignal): Promise<void>;
  /** Takes the weights of gossip. @param rows how many the sender claims to have */
  receive?(peer: string, message: Uint8Array, rows?: number): void;
  /** Present if weights are saved only between rounds. It is another object whenever those weights have changed. */
  readonly settled?: object | undefined;
  /** Present once common rounds have begun. */
  readonly common?: CommonRounds | undefined;
  /** Whether the weights have all that a version of this height must have. Absent: always. */
  hasReached?(height: number): boolean;
  /** Deletes the files that the next loop does not need. To be called after the learner is closed. Never rejects. */
  close?(): Promise<void>;
}
