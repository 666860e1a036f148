/** The end of a run with `learning.epochs`. The learner stops its steps itself; this stops the exchanges, and has the result certified. */
import { everyAgeOf } from '../../../api/index.ts';
import { deepEqual } from '../../../lib/base/index.ts';
import type { Snapshot } from '../../../ml/learning/index.ts';
import type { Manifest } from '../../../network/chunks/index.ts';
import type { TrainingGate } from '../../training-gate.ts';
import type { ModelTask } from '../model-task.ts';

export interface EpochsOptions {
  readonly task: (uid: string) => Pick<ModelTask, 'model' | 'run' | 'progress'> | undefined;
  /** The ages that the other trainers report. */
  readonly ages: (uid: string) => readonly number[];
  /** That of the newest certified version. */
  readonly manifest: (uid: string) => Manifest | undefined;
  /** Has the last weights certified at this height, which no update will reach. */
  readonly certifyAt: (uid: string, height: number) => void;
}

export interface EpochsGate extends TrainingGate {
  /** See ModelReport.hasEnded. */
  hasEnded(uid: string): boolean;
}

export function epochsGate({ task: taskOf, ages, manifest, certifyAt }: EpochsOptions): EpochsGate {
  /** By task, which is another one after a change of what is trained. */
  const endedAt = new WeakMap<object, number>();
  const doneTask = (uid: string) => {
    const task = taskOf(uid);
    if (task?.run === undefined) return undefined;
    return endedAt.get(task) === task.progress.age ? task : undefined;
  };
  const missingHeight = ({ model, run, progress }: NonNullable<ReturnType<typeof taskOf>>): number | undefined => {
    const newest = manifest(model.uid);
    if (newest?.v === 2 && newest.age >= progress.age && deepEqual(newest.sha256, run?.sha256)) return undefined;
    const everyAge = everyAgeOf(model.spec);
    return everyAge * Math.ceil(Math.max(progress.age, (newest?.age ?? 0) + 1) / everyAge);
  };
  return {
    meter(model, learner) {
      const task = taskOf(model.uid);
      if (task === undefined || model.spec.learning.epochs === undefined) return learner;
      endedAt.delete(task);
      return {
        message: (way) => learner.message(way),
        merge: (bytes, sender) => learner.merge(bytes, sender),
        async update(leased) {
          const updated = await learner.update(leased);
          if (updated.end !== undefined) endedAt.set(task, updated.age);
          return updated;
        },
      };
    },
    state(uid) {
      const task = doneTask(uid);
      if (task === undefined) return 'train';
      const height = missingHeight(task);
      if (height !== undefined) certifyAt(uid, height);
      // Validators that are behind still need these weights.
      return ages(uid).every((age) => age >= task.progress.age) ? 'paused' : 'train';
    },
    hasEnded(uid) {
      const task = doneTask(uid);
      return task !== undefined && missingHeight(task) === undefined;
    },
  };
}

/**
 * The height of a run's last version is above its steps. As an age, it would use up epochs that are added later.
 * @returns undefined if the own weights are not behind
 */
export function withTrainedAge(certified: Snapshot, own: number, others: readonly number[]): Snapshot | undefined {
  const age = Math.min(certified.age, Math.max(own, ...others) || certified.age);
  return age > own ? { ...certified, age } : undefined;
}
