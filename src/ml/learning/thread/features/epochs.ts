import type { FeatureContext } from '../built-in-model.ts';
import type { Hooks } from '../core/hooks.ts';
import type { StepPolicy } from '../core/trainable.ts';

/** Updates without a step, in which validators merge each other's last steps and the running average follows. */
const SETTLING_UPDATES = 20;

/** With `learning.epochs`, ends training after the last of them. */
export function startEpochs({ model, prepared: { epochs } }: FeatureContext): Hooks {
  if (epochs === undefined) return {};
  return { steps: (inner) => untilLastEpoch(inner, () => epochs.lastAge(model.validators)) };
}

/** Takes no steps from the last age on, and says when the weights have settled. See Updated.end. */
export function untilLastEpoch(steps: StepPolicy, lastAge: () => number): StepPolicy {
  let quiet = { age: 0, updates: 0 };
  return {
    train: (weights, age) => (age < lastAge() ? steps.train(weights, age) : { steps: 0, loss: Number.NaN }),
    update(run, leased) {
      const updated = steps.update(run, leased);
      quiet = { age: updated.age, updates: updated.age === quiet.age ? quiet.updates + 1 : 0 };
      if (quiet.updates < SETTLING_UPDATES) return updated;
      return { ...updated, end: quiet.updates === SETTLING_UPDATES ? 'now' : 'earlier' };
    },
  };
}
