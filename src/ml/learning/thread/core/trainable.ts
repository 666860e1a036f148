import type { PartitionSlot } from '../../../data/index.ts';
import type { ParticipantOptions } from '../../exchange/participant.ts';
import type { Trainee } from '../../exchange/trainee.ts';
import type { Layout } from '../../model/weight-layout.ts';
import type { Evaluation, ModelInit, TrainingSlot, Updated } from '../../types.ts';
import type { BestWeights } from './best-weights.ts';

/** How the steps of an update are taken: plainly, with privacy, or with a claim for audits. */
export interface StepPolicy extends Pick<Trainee, 'train'> {
  /** Runs an update, in which the strategy may call `train`, and returns what the validator learns of it. See Learner.update. */
  update(run: () => Updated, leased: number): Updated;
}

/** How a Participant trains a model, and judges those of others. */
export type Exchange = Pick<ParticipantOptions, 'trainee' | 'guard' | 'outliers' | 'isDrifting' | 'warn'>;

/**
 * All that the core knows of a model: flat weights go in, and trained weights or a loss come out. It sees neither rows nor layers.
 * The core owns the weights and passes them to each call. Methods are synchronous, so one that computes elsewhere blocks the thread
 * meanwhile, with `callBlocking`.
 */
export interface Trainable {
  readonly init: ModelInit;
  readonly layout: Layout;
  /** Its plain steps. Features can wrap or replace them. */
  readonly steps: StepPolicy;
  /** Absent if no rows are held out for validation. */
  readonly validation: BestWeights | undefined;
  /** Called once. @param train takes the steps of an update, with all that features have added */
  exchange(train: Trainee['train']): Exchange;
  /** All metrics on the test rows. */
  test(weights: Float32Array): Evaluation;
  /** Loss and accuracy on the reference set. */
  score(weights: Float32Array): Evaluation;
  /** The loss on a part of the validation rows. Absent where the model does not know its rows. */
  validatePart?(weights: Float32Array, part: PartitionSlot): number | undefined;
  /** See Learner.judge. */
  judge(weights: Float32Array): readonly number[] | undefined;
  /** See Learner.fitScale. Absent unless the model is calibrated. */
  readonly fitScale?: ((weights: Float32Array, sites: number) => number) | undefined;
  /** See Learner.renewOptimizer. */
  renewOptimizer?(): void;
  /** See Learner.repartition. */
  repartition(slot: TrainingSlot): void;
}
