import type { Learner } from '../../learning/index.ts';
import type { LeaseReport, ModelReport } from '../../overlay/index.ts';
import type { ExchangeLoopOptions } from '../learn/exchange-loop.ts';
import type { StepLease } from './step-leases.ts';

/** Rounds without a step and without news in which a validator still exchanges models, so that all get the last steps of the others. */
const SETTLING_ROUNDS = 20;

export interface PrivateUpdatesOptions {
  readonly learner: Pick<Learner, 'message' | 'merge' | 'update'>;
  readonly lease: () => StepLease;
  /** `learning.privacy.steps` */
  readonly steps: number;
  readonly localSteps: number;
  /** What the other validators report of the model. */
  readonly reports: () => readonly Pick<ModelReport, 'age' | 'privacy'>[];
  /** Called in each round once nobody has steps left, and the weights of this age are the last ones. */
  readonly finished: (age: number) => void;
}

/** Lets an exchange loop train only on leased steps. Without any, it merges and sends until the fleet has settled, and then pauses. */
export function privateUpdates(options: PrivateUpdatesOptions): Pick<ExchangeLoopOptions, 'learner' | 'isPaused'> {
  const { learner, lease, steps, localSteps, reports, finished } = options;
  const isSpent = ({ left, seen }: LeaseReport): boolean => left === 0 && seen >= steps;
  let [age, quietRounds] = [0, 0];
  const observe = (now: number): void => {
    if (now > age) [age, quietRounds] = [now, 0];
  };
  return {
    learner: {
      message: (way) => learner.message(way),
      async merge(bytes, sender) {
        const outcome = await learner.merge(bytes, sender);
        observe(outcome.age);
        return outcome;
      },
      async update() {
        const own = lease();
        const result = await learner.update(own.take(localSteps));
        own.giveBack(result.unused ?? 0);
        quietRounds++;
        observe(result.age);
        return result;
      },
    },
    isPaused() {
      const { report } = lease();
      if (report.left > 0 || quietRounds < SETTLING_ROUNDS) return false;
      const others = reports();
      if (isSpent(report) && others.every(({ privacy }) => privacy === undefined || isSpent(privacy))) finished(age);
      // A validator that is new, or has lost its volume, may find no certified version to start from.
      return others.every((other) => other.age >= age);
    },
  };
}
