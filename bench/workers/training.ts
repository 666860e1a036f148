/** A host and its workers in one thread, with the learner's own rounds. Time is counted in steps of the host. */

import { seeded } from '../../src/lib/base/index.ts';
import { TaskRunner } from '../../src/ml/learning/compute.ts';
import type { TaskResult, WorkerTask } from '../../src/ml/learning/index.ts';
import { type Cheat, honest, resultOf } from './cheats.ts';
import { engineOf, log, type Workload } from './workloads.ts';

export const REPLAYED = 0.1;
/** A verdict comes this many rounds after its result was merged. */
export const REPLAY_LAG = 2;
/** The loss is measured whenever the age has grown by this factor. */
const GROWTH = 1.15;

export interface Training {
  readonly workload: Workload;
  readonly seed: number;
  /** The speed of each worker. All have passed their probation. */
  readonly shares: readonly number[];
  /** What a quarter of them does. */
  readonly cheat?: Cheat | undefined;
  /** The loss on the test rows. */
  readonly target: number;
  readonly maxSteps: number;
}

export interface Trained {
  /** Infinite if the target was missed. */
  readonly steps: number;
  readonly loss: number;
  /** The share of rounds that have passed the loss check. */
  readonly applied: number;
  readonly dropped: number;
}

export async function train({ workload, seed, shares, cheat, target, maxSteps }: Training): Promise<Trained> {
  const host = await engineOf(workload, seed);
  const { bytes: setup, resultBytes } = host.taskSetup();
  const runner = await TaskRunner.create({ setup, base: workload.base, threads: 1, log });
  const random = seeded(seed);
  const workers = shares.map((share, at) => ({
    share,
    cheat: at < shares.length / 4 ? cheat : undefined,
    until: Infinity,
  }));
  let [round, applied, steps] = [0, 0, Infinity];
  let last = { age: 0, loss: host.evaluate().loss };
  for (; host.age < maxSteps && steps === Infinity; round++) {
    if (workers.some(({ until }) => until === round)) host.clearMomentum();
    const present = workers.filter(({ until }) => round < until);
    const plan = { updates: workload.updates, shares: present.map(({ share }) => share) };
    const tasks = present.length === 0 ? [] : (host.openRound(plan)?.tasks ?? []);
    for (let nth = 0; nth < workload.updates; nth++) host.update();
    const results = present.flatMap((worker, at): TaskResult[] => {
      const [task, other] = [tasks[at], tasks.at(at - 1)] as [WorkerTask, WorkerTask];
      const result = resultOf(worker.cheat ?? honest, { task, other, runner, weights: resultBytes / 2 });
      if (result === undefined) return [];
      // Honest results would have the same bits here. The calibration replays those of other executors.
      const verdict = worker.cheat && random() < REPLAYED && runner.replay(task, result).verdict;
      if (verdict === 'failed' || verdict === 'forged') worker.until = Math.min(worker.until, round + 1 + REPLAY_LAG);
      return [{ task: at, result }];
    });
    const { isApplied, refused } = host.closeRound(results);
    for (const [at, worker] of present.entries()) if (refused.some(({ task }) => task === at)) worker.until = round + 1;
    applied += Number(isApplied);
    if (host.age < Math.min(maxSteps, last.age * GROWTH)) continue;
    const { loss } = host.evaluate();
    if (loss <= target) steps = last.age + ((host.age - last.age) * (last.loss - target)) / (last.loss - loss);
    last = { age: host.age, loss };
  }
  runner.close();
  host.dispose();
  return {
    steps,
    loss: last.loss,
    applied: applied / round,
    dropped: workers.filter(({ until }) => until < Infinity).length,
  };
}
