import { createCodeLearner } from './code/code-learner.ts';
import { createThreadLearner, type Learner } from './thread/learner.ts';
import type { TrainingThreads } from './thread/sharing.ts';
import type { LearnerInit } from './types.ts';

/**
 * Starts to train one model. The caller awaits `ready` and, in the end, `close`.
 * @param threads small models with the same one share workers
 */
export const createLearner = (init: LearnerInit, threads?: TrainingThreads): Learner =>
  init.code === undefined ? createThreadLearner(init, threads) : createCodeLearner(init.code, init);
