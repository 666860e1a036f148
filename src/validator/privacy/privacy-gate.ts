import { everyAgeOf, hasCommonRounds, settingsOf } from '../../api/index.ts';
import type { TrainingModel } from '../../network/membership/index.ts';
import type { LeaseReport, ModelReport } from '../../network/overlay/index.ts';
import type { Exchanging, TrainingGate, TrainingState } from '../training-gate.ts';
import type { StepLease } from './step-leases.ts';

/** Rounds without a step and without news in which a validator still exchanges models, so that all get the last steps of the others. */
const SETTLING_ROUNDS = 20;

const isSpent = ({ left, seen }: LeaseReport, { steps }: { readonly steps: number }): boolean =>
  left === 0 && seen >= steps;

interface Task {
  readonly model: TrainingModel;
}

export interface PrivacyGateOptions {
  /** The running task. It is another one after a change of what is trained. */
  readonly task: (uid: string) => Task | undefined;
  readonly lease: (uid: string) => StepLease;
  /** False while the lease may have steps that the cluster has spent before. */
  readonly knowsSpent?: (uid: string) => boolean;
  /** What the other validators report of a model. */
  readonly reports: (uid: string) => readonly Pick<ModelReport, 'age' | 'privacy'>[];
  /** See Topology. The models of other owners must be passed on, even if the own budget is spent. */
  readonly isAwaited: (uid: string) => boolean;
  /** Has the last weights certified at this height, which no update will reach. */
  readonly certifyAt: (uid: string, height: number) => void;
}

/**
 * Gives each update of a model with `learning.privacy` its leased steps. Without any, the model is merged and sent until the fleet has
 * settled, and is then blocked. The budget does not depend on that state: a learner takes only the steps that it is given.
 */
export function privacyGate(options: PrivacyGateOptions): TrainingGate {
  const { task: taskOf, lease, knowsSpent = () => true, reports, isAwaited, certifyAt } = options;
  const runs = new WeakMap<Task, { age: number; quietRounds: number }>();
  /** Models for which no validator has steps left. */
  const spent = new WeakSet<Task>();
  return {
    meter(model, learner): Exchanging {
      const { learning, code } = model.spec;
      // Code gets its steps with each task that leaves for its pod, so that no repeated round can come without.
      if (learning.privacy === undefined || code !== undefined) return learner;
      const { localSteps } = settingsOf(model.spec);
      const run = { age: 0, quietRounds: 0 };
      const task = taskOf(model.uid);
      if (task !== undefined) runs.set(task, run);
      const observed = <T extends { readonly age: number }>(result: T): T => {
        if (result.age > run.age) [run.age, run.quietRounds] = [result.age, 0];
        return result;
      };
      return {
        message: (way) => learner.message(way),
        merge: (bytes, sender) => learner.merge(bytes, sender).then(observed),
        async update() {
          const result = await learner.update(lease(model.uid).take(localSteps));
          run.quietRounds++;
          return observed(result);
        },
      };
    },
    state(uid): TrainingState {
      const task = taskOf(uid);
      const budget = task?.model.spec.learning.privacy;
      if (task === undefined || budget === undefined) return 'train';
      const { age = 0, quietRounds = 0 } = runs.get(task) ?? {};
      const { report } = lease(uid);
      // Common rounds settle and certify their last weights themselves.
      if (hasCommonRounds(task.model.spec)) return knowsSpent(uid) && lease(uid).hasSteps ? 'train' : 'blocked';
      if (report.left > 0 || quietRounds < SETTLING_ROUNDS) return 'train';
      const others = reports(uid);
      if (isSpent(report, budget) && others.every(({ privacy }) => privacy === undefined || isSpent(privacy, budget))) {
        spent.add(task);
        const everyAge = everyAgeOf(task.model.spec);
        certifyAt(uid, Math.ceil(age / everyAge) * everyAge);
      }
      // A validator that is new, or has lost its volume, may find no certified version to start from.
      return others.every((other) => other.age >= age) && !isAwaited(uid) ? 'blocked' : 'train';
    },
    isSpent(uid) {
      const budget = taskOf(uid)?.model.spec.learning.privacy;
      return budget !== undefined && isSpent(lease(uid).report, budget);
    },
    spentSteps: (uid) => (taskOf(uid)?.model.spec.learning.privacy === undefined ? 0 : lease(uid).report.seen),
    isDone(uid) {
      const task = taskOf(uid);
      return task !== undefined && spent.has(task);
    },
  };
}
