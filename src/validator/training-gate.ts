import type { ModelSpec } from '../api/index.ts';
import type { Learner } from '../ml/learning/index.ts';
import type { TrainingModel } from '../network/membership/index.ts';

/** `paused`: no more training is wanted for now. `blocked`: it is wanted, but not allowed. Received models are merged in all states. */
export type TrainingState = 'train' | 'paused' | 'blocked';

/** The calls of an exchange loop to its learner. */
export type Exchanging = Pick<Learner, 'message' | 'merge' | 'update'>;

/** One reason not to train a model, such as a reached target or a spent budget. It lets all models train that it is not about. */
export interface TrainingGate {
  /** Asked before each update. */
  state(uid: string): TrainingState;
  /** See ModelReport.isDone. A model that is done here may still be trained for the sake of others. */
  isDone?(uid: string): boolean;
  /** Whether this validator will never get another step for the model. */
  isSpent?(uid: string): boolean;
  /** The steps of the privacy budget that the own cluster has spent. */
  spentSteps?(uid: string): number;
  /** Whether the model needs no learner under this charter. Asked with each charter. */
  isOver?(uid: string): boolean;
  /** Wraps each new learner, to count or ration its work. */
  meter?(model: TrainingModel, learner: Exchanging): Exchanging;
}

/** Whether the versions of a model can show that its training is over. The operator keeps the end of `code` and of a privacy budget. */
export const endsByVersions = ({ code, learning }: ModelSpec): boolean =>
  code === undefined && (learning.stopAtTarget === true || (learning.earlyStopping ?? learning.epochs) !== undefined);

/** A model is trained while all gates let it. They are asked in order, up to the first that does not. */
export const allGates = (gates: () => readonly TrainingGate[]): Required<TrainingGate> => ({
  state: (uid) =>
    gates().reduce<TrainingState>((state, gate) => (state === 'train' ? gate.state(uid) : state), 'train'),
  isDone: (uid) => gates().some((gate) => gate.isDone?.(uid)),
  isSpent: (uid) => gates().some((gate) => gate.isSpent?.(uid)),
  spentSteps: (uid) => Math.max(0, ...gates().map((gate) => gate.spentSteps?.(uid) ?? 0)),
  isOver: (uid) => gates().some((gate) => gate.isOver?.(uid)),
  meter: (model, learner) => gates().reduce((inner, gate) => gate.meter?.(model, inner) ?? inner, learner),
});
