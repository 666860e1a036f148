import { weighsByRows } from '../../../api/index.ts';
import type { Examples } from '../../data/index.ts';
import { TrainingDivergedError } from '../errors.ts';
import type { Trainee } from '../exchange/trainee.ts';
import type { Compiled } from '../runtime/compiled-model.ts';
import type { ModelInit } from '../types.ts';
import type { StepPolicy } from './core/trainable.ts';
import { divergedMessage } from './diverged-message.ts';
import type { TrainingRows } from './training-rows.ts';

export interface StepContext {
  readonly model: ModelInit;
  readonly compiled: Compiled;
  readonly rows: TrainingRows;
}

/** Trains on the next rows of the validator. */
export const plainSteps = (context: StepContext): StepPolicy => ({
  train: trainOn(context, (_, age) => context.rows.next(age)),
  update: (run) => ({ ...run(), ...(weighsByRows(context.model.spec) && { rows: context.rows.size }) }),
});

/** Takes `learning.localSteps` steps of the optimizer. */
export const trainOn = (context: StepContext, batchAt: (step: number, age: number) => Examples): Trainee['train'] =>
  takeSteps(context, context.model.spec.learning.localSteps, (age, step) => {
    const { features, labels } = batchAt(step, age);
    return context.compiled.step(features, labels, age);
  });

/** @param take takes the step that leads to `age`, and returns its loss */
export function takeSteps(
  { model, compiled }: StepContext,
  steps: number,
  take: (age: number, step: number) => number,
): Trainee['train'] {
  return (weights, age) => {
    compiled.write(weights);
    let sum = 0;
    for (let step = 0; step < steps; step++) sum += take(age + step + 1, step);
    if (!Number.isFinite(sum) || !compiled.read(weights)) throw new TrainingDivergedError(divergedMessage(model, age));
    return { steps, loss: sum / steps };
  };
}
