import { settingsOf, type TrainingSpec } from '../../api/index.ts';
import type { Learner } from '../../ml/learning/index.ts';
import type { AuditTerms } from '../../network/audit/index.ts';
import type { TrainingModel } from '../../network/membership/index.ts';

export type AuditedLearner = Pick<
  Learner,
  'audit' | 'maxStateBytes' | 'takeClaims' | 'openClaim' | 'repeat' | 'snapshot'
>;

/** The part of a model task that audits use. */
export interface Task {
  readonly model: TrainingModel;
  readonly learner: AuditedLearner | undefined;
  readonly progress: { readonly age: number };
}

/** A model whose updates can be claimed and repeated here now. */
export interface AuditedTask {
  readonly model: TrainingModel;
  readonly learner: AuditedLearner;
  readonly terms: AuditTerms;
  readonly age: number;
  /** Steps of each update. */
  readonly steps: number;
}

/** Undefined while the model is being loaded, and if it is not audited here. */
export function audited(task: Task | undefined): AuditedTask | undefined {
  const learner = task?.learner;
  if (task === undefined || learner?.audit === undefined || !('terms' in learner.audit)) return undefined;
  const { model, progress } = task;
  return { model, learner, terms: learner.audit.terms, age: progress.age, steps: stepsOf(model.spec) };
}

const stepsOf = (spec: TrainingSpec): number => settingsOf(spec).localSteps;
