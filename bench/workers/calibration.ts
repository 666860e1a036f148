/** How far the results of honest workers on other executors, and those of cheaters, are from the host's replays. */
import { TaskRunner } from '../../src/ml/learning/compute.ts';
import {
  type BackendName,
  type Replay,
  startTaskThread,
  type TaskThread,
  type WorkerTask,
} from '../../src/ml/learning/index.ts';
import { type Columns, median, quantile } from '../figures.ts';
import { CHEATS, resultOf } from './cheats.ts';
import { engineOf, log, type Workload } from './workloads.ts';

/** `webgpu` is a GPU, or else a software device. */
export type ExecutorName = BackendName | 'onnxruntime' | 'webgpu';

export interface Calibration {
  readonly workload: Workload;
  readonly executors: readonly ExecutorName[];
  readonly rounds: number;
  /** The tasks of a round. */
  readonly shares: readonly number[];
  /** In how many of the rounds each cheat is tried. */
  readonly cheats?: number;
}

export interface Distances {
  readonly model: string;
  readonly worker: string;
  readonly replays: readonly Replay[];
}

/** The host goes on training, so the tasks are from all phases of a run. */
export async function calibrate(model: string, given: Calibration): Promise<readonly Distances[]> {
  const { workload, executors, rounds, shares, cheats = 0 } = given;
  const { base, updates } = workload;
  const host = await engineOf(workload, 1);
  const { bytes: setup, resultBytes } = host.taskSetup();
  const runner = await TaskRunner.create({ setup, base, threads: 1, log, backend: base ? undefined : 'wasm' });
  const threads: TaskThread[] = [];
  const replays = new Map<string, Replay[]>();
  const replay = (worker: string, task: WorkerTask, result: Uint8Array | undefined): void => {
    if (result !== undefined) replays.set(worker, [...(replays.get(worker) ?? []), runner.replay(task, result)]);
  };
  try {
    for (const name of executors) {
      // A thread copies the environment when it starts.
      if (name === 'webgpu') process.env.MURMURATION_WEBGPU = 'software';
      const backend = name === 'webgpu' || name === 'onnxruntime' ? undefined : name;
      const starting = startTaskThread({ setup, base, backend, threads: 2, log }, new AbortController().signal);
      delete process.env.MURMURATION_WEBGPU;
      threads.push(await starting);
    }
    for (let round = 1; round <= rounds; round++) {
      const { tasks = [] } = host.openRound({ updates, shares }) ?? {};
      for (const task of tasks)
        for (const thread of threads) replay(`honest, ${thread.backend}`, task, await thread.compute(task));
      if (Math.floor((round * cheats) / rounds) > Math.floor(((round - 1) * cheats) / rounds)) {
        const [task, other] = (host.openRound({ updates, shares: [1, 1] })?.tasks ?? []) as unknown as [
          WorkerTask,
          WorkerTask,
        ];
        for (const [name, cheat] of Object.entries(CHEATS))
          replay(name, task, resultOf(cheat, { task, other, runner, weights: resultBytes / 2 }));
      }
      for (let nth = 0; nth < updates && round < rounds; nth++) host.update();
    }
    return [...replays].map(([worker, all]) => ({ model, worker, replays: all }));
  } finally {
    await Promise.all(threads.map((thread) => thread.close()));
    runner.close();
    host.dispose();
  }
}

const distancesOf = ({ replays }: Distances): number[] => replays.map(({ distance }) => distance);
const count =
  (wanted: Replay['verdict']) =>
  ({ replays }: Distances): string =>
    String(replays.filter(({ verdict }) => verdict === wanted).length);

export const DISTANCE_COLUMNS: Columns<Distances> = {
  model: ({ model }) => model,
  worker: ({ worker }) => worker,
  median: (one) => median(distancesOf(one)).toFixed(3),
  largest: (one) => quantile(distancesOf(one), 1).toFixed(3),
  passed: count('passed'),
  unstable: count('unstable'),
  failed: count('failed'),
  forged: count('forged'),
};
