/** The length of a run, and the learning rate in its course. Both follow from the age, so auditors can repeat a step. Pure. */
import type { Learning, LoraSettings } from '../../../api/index.ts';
import { mathOf } from '../../../base/index.ts';

export interface Schedule {
  /** The age at which training ends in a fleet of this size. Infinite if the spec sets no end. */
  lastAge(validators: number): number;
  /** The share of the full learning rate, after `age` steps. */
  factor(age: number, validators: number): number;
}

/** @param rows the training rows, which the validators divide among them */
export function scheduleOf(
  { epochs, privacy, optimizer: { warmupSteps = 0, schedule } }: Learning,
  { batchSize, localSteps }: Pick<LoraSettings, 'batchSize' | 'localSteps'>,
  rows: number,
): Schedule {
  const lastAge = (validators: number): number =>
    epochs === undefined
      ? (privacy?.steps ?? Number.POSITIVE_INFINITY)
      : localSteps * Math.ceil((epochs * Math.max(batchSize, rows / validators)) / (batchSize * localSteps));
  return {
    lastAge,
    factor(age, validators) {
      // transformers starts with a rate of 0. An auditor could not tell such a step from one that was left out.
      if (age < warmupSteps) return (age + 1) / warmupSteps;
      if (schedule === undefined) return 1;
      const steps = Math.max(1, lastAge(validators) - warmupSteps);
      // Merges can carry the age past the end while steps are left. Those have the last rate.
      const progress = Math.min(age - warmupSteps, steps - 1) / steps;
      return schedule === 'linear' ? 1 - progress : (1 + mathOf(true).cos(Math.PI * progress)) / 2;
    },
  };
}
