/** The length of a run, and the learning rate in its course. Both follow from the age and the charter. */
import type { EpochsStart, Learning, LoraSettings, TrainedRows } from '../../../../api/index.ts';
import { mathOf } from '../../../../lib/base/index.ts';

export interface Schedule {
  /** The age at which warm-up and decay begin. */
  firstAge(): number;
  /** The age at which training ends in a fleet of this size. Infinite if the spec sets no end. */
  lastAge(validators: number): number;
  /** The share of the full learning rate, `age` steps after the first age. */
  factor(age: number, validators: number): number;
  /** Takes into account that earlier steps had another fleet or batch, and that those before `from` had other data. */
  follow(trained: Past | undefined, from?: EpochsStart): void;
  /** What it follows, counted from the start of the epochs. */
  past(): Past;
}

type Past = Pick<TrainedRows, 'age' | 'rows'>;
export const NO_PAST: Past = { age: 0, rows: 0 };

/** @param rows the training rows, which the validators divide among them */
export function scheduleOf(
  { epochs, privacy, audit, optimizer: { warmupSteps = 0, schedule } }: Learning,
  { batchSize, localSteps }: Pick<LoraSettings, 'batchSize' | 'localSteps'>,
  rows: number,
): Schedule {
  let known = NO_PAST;
  let startAge = 0;
  /** A step has each row at most once. */
  const rowsPerStep = (validators: number): number => Math.min(rows, batchSize * validators);
  const rowsOf = (past: Past): number => Math.min(past.rows, past.age * rows);
  const lastAge = (validators: number, past: Past): number => {
    if (epochs === undefined) return privacy?.steps ?? Number.POSITIVE_INFINITY;
    const left = Math.max(0, epochs * rows - rowsOf(past));
    return past.age + localSteps * Math.ceil(left / (rowsPerStep(validators) * localSteps));
  };
  /** The age at which the decay would have begun if all its steps had had the present size. So the rate does not jump. */
  const decayStart = (validators: number, past: Past): number =>
    past.age <= warmupSteps
      ? warmupSteps
      : past.age - ((1 - warmupSteps / past.age) * rowsOf(past)) / rowsPerStep(validators);
  return {
    // An auditor knows only the age of a claim.
    firstAge: () => (audit === undefined ? startAge : 0),
    lastAge: (validators) => startAge + lastAge(validators, known),
    past: () => known,
    follow(trained = NO_PAST, from = NO_PAST) {
      startAge = from.age;
      const since = { age: trained.age - from.age, rows: Math.max(0, trained.rows - from.rows) };
      known = since.age > 0 ? since : NO_PAST;
    },
    factor(age, validators) {
      // transformers starts with a rate of 0. An auditor could not tell such a step from one that was left out.
      if (age < warmupSteps) return (age + 1) / warmupSteps;
      if (schedule === undefined) return 1;
      // An auditor must get the same rate from a claim, which has only the age and the size of the fleet.
      const past = audit === undefined ? known : NO_PAST;
      const start = decayStart(validators, past);
      const steps = Math.max(1, lastAge(validators, past) - start);
      // Merges can carry the age past the end while steps are left. Those have the last rate.
      const progress = Math.min(Math.max(0, age - start), steps - 1) / steps;
      return schedule === 'linear' ? 1 - progress : (1 + mathOf(true).cos(Math.PI * progress)) / 2;
    },
  };
}
