import type { ParticipantOptions } from '../../exchange/participant.ts';
import type { Evaluation, Sender, TrainingSlot } from '../../types.ts';
import type { StepPolicy } from './trainable.ts';

/** Where a feature takes part in the operations of the core. The hooks of several features run in the order of their list. */
export interface Hooks {
  /** Called once. It wraps or replaces the steps of the model and of earlier features. */
  steps?(inner: StepPolicy): StepPolicy;
  readonly participant?: Pick<ParticipantOptions, 'limitsGrowth' | 'sentTrained'>;
  /** Changes how much the sender of a message counts, before it is merged. */
  weigh?(sender: Sender | undefined): Sender | undefined;
  /** Adds to an evaluation of the weights in training. */
  describe?(evaluation: Evaluation): Evaluation;
  /** Called after `load` has replaced the weights. */
  onLoad?(): void;
  /** Called after the model has got another part of the rows. */
  onRepartition?(slot: TrainingSlot): void;
}
