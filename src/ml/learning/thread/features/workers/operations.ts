import type { Round, RoundOutcome, RoundPlan, TaskResult, TaskSetup } from '../../../rounds/types.ts';
import { type Client, operation } from '../../core/operation.ts';

/** For a learner that hosts workers. A round is `openRound`, `Round.updates` calls of `update`, and `closeRound`. */
export const workerOperations = {
  /** What all tasks share. Rejects with ModelError if workers cannot train this model. */
  taskSetup: operation<() => TaskSetup>({ keepsWeights: true }),
  /** Draws tasks that start at the present weights, and forgets an open round. Undefined if no steps are left. */
  openRound: operation<(plan: RoundPlan) => Round | undefined>(),
  /** Takes the outer step. Merges during the round are kept. Never rejects because of the results, which are copied. */
  closeRound: operation<(results: readonly TaskResult[]) => RoundOutcome>(),
  /** Forgets the momentum of the outer step, after a merged result has failed its replay. */
  clearMomentum: operation<() => void>(),
};

/** The methods of a Learner that hosts workers. */
export type RoundHost = Client<typeof workerOperations>;
