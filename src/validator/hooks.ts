/** How services take part in training, and in the votes on its results. */
import type { Learner, LearnerInit, Snapshot } from '../ml/learning/index.ts';
import type { CharterModel, TrainingModel } from '../network/membership/index.ts';

/** How a feature takes part in the life of each learner. */
export interface LearnerHooks {
  /** Calls `next` with what the feature adds. @param stopped aborted when the task stops */
  create?(init: LearnerInit, next: (init: LearnerInit) => Learner, stopped: AbortSignal): Learner;
  /** Called before the first update. An error is reported, and training begins all the same. */
  loaded?(model: TrainingModel, learner: Learner): Promise<void>;
  /** Training has ended with an error. Called before the next learner is created. */
  failed?(model: TrainingModel, error: unknown): Promise<void>;
}

/** The part of the local learner with which proposed weights are judged. */
export type Judged = Pick<Learner, 'score' | 'validate' | 'snapshot' | 'code'>;

/** A further condition for proposed weights. @returns why they are rejected, if they are */
export type WeightsCheck = (spec: CharterModel['spec'], proposed: Snapshot, own: Judged) => Promise<string | undefined>;
