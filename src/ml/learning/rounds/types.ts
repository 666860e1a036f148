/** What a host and its workers exchange. Only this folder reads the bytes; others move, limit, hash and sign them. See ADR 86. */

/** What all tasks of one learner share. */
export interface TaskSetup {
  /** The model and its hyperparameters, without weights, rows, names of columns or URLs. */
  readonly bytes: Uint8Array;
  /** Whether workers need the files of the pretrained base. Those of a head do not, since they get embeddings. */
  readonly needsBase: boolean;
  /** The size of every result. */
  readonly resultBytes: number;
}

export interface WorkerTask {
  /** Weights and optimizer state. They are the same in all tasks of a round. */
  readonly start: Uint8Array;
  /** The rows of each step, and a seed. */
  readonly batches: Uint8Array;
}

export interface RoundPlan {
  /** The length of the round, in calls of `Learner.update`. */
  readonly updates: number;
  /** For each task, its rows as a multiple of the host's: above 0, and at most MAX_TASK_SHARE. */
  readonly shares: readonly number[];
}

export interface Round {
  /** At most the planned number. It is less at the end of the last epoch, or if tasks would be too large. */
  readonly updates: number;
  /** One for each share. `share` is the planned one after rounding to whole rows. */
  readonly tasks: readonly (WorkerTask & { readonly rows: number; readonly steps: number; readonly share: number })[];
}

export interface TaskResult {
  /** The index in `Round.tasks`. */
  readonly task: number;
  readonly result: Uint8Array;
}

export interface RoundOutcome {
  /** False if the host has kept its own weights, because they were better or no result was usable. */
  readonly isApplied: boolean;
  /** Results with a wrong size or a number that is not finite. No honest worker sends them. */
  readonly refused: readonly { readonly task: number; readonly reason: string }[];
}

export interface Replay {
  /**
   * `failed` is beyond the tolerance, and `forged` far beyond it or malformed. `unstable` proves nothing: rounding errors alone move the
   * task's result that far.
   */
  readonly verdict: 'passed' | 'failed' | 'forged' | 'unstable';
  /** Between the result and its replay, relative to the norm of the replay's change. Not finite if they cannot be compared. */
  readonly distance: number;
}

export const MAX_TASK_SHARE = 4;
export const MAX_SETUP_BYTES = 4 * 2 ** 20;
export const MAX_BATCHES_BYTES = 64 * 2 ** 20;
