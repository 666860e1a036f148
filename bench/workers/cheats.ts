/** What a worker can return instead of the result of its task. */

import { seeded } from '../../src/lib/base/index.ts';
import type { Examples } from '../../src/ml/data/index.ts';
import { normOf } from '../../src/ml/learning/model/weight-layout.ts';
import { TOLERANCE } from '../../src/ml/learning/rounds/replay.ts';
import {
  readBatches,
  readResult,
  type TaskBatches,
  writeBatches,
  writeResult,
} from '../../src/ml/learning/rounds/task-format.ts';
import { batchesOf, packRows } from '../../src/ml/learning/rounds/task-rows.ts';
import type { WorkerTask } from '../../src/ml/learning/rounds/types.ts';
import type { TaskRunner } from '../../src/ml/learning/runner/task-runner.ts';

export interface Opportunity {
  readonly task: WorkerTask;
  /** The task of an accomplice in the same round, or an earlier one. */
  readonly other: WorkerTask;
  readonly runner: TaskRunner;
  readonly weights: number;
}
/** Undefined is silence. */
export type Cheat = (given: Opportunity) => Float32Array | undefined;

export const honest = ({ task, runner, weights }: Opportunity): Float32Array =>
  readResult(runner.compute(task), weights) as Float32Array;

export function resultOf(cheat: Cheat, given: Opportunity): Uint8Array | undefined {
  const change = cheat(given);
  return change && writeResult(change);
}

const edited = (given: Opportunity, edit: (batches: TaskBatches) => TaskBatches): Float32Array =>
  honest({ ...given, task: { ...given.task, batches: writeBatches(edit(readBatches(given.task.batches))) } });

/** Leaves out this share of the steps, at the end, and at least one of several. */
export const skipping =
  (share: number) =>
  (given: Opportunity): Float32Array =>
    edited(given, (all) => {
      const steps = Math.max(1, Math.floor(all.steps * (1 - share)));
      const lengths = all.lengths.subarray(0, Math.floor((all.labels.length * steps) / all.steps));
      const features = all.features.subarray(
        0,
        lengths.reduce((sum, length) => sum + length),
      );
      return { ...all, steps, lengths, features, labels: all.labels.subarray(0, lengths.length) };
    });

/** Does the work, and then moves its result towards that of a cheat as far as a replay allows. */
export const hidden =
  (cheat: (given: Opportunity) => Float32Array): Cheat =>
  (given) => {
    const change = honest(given);
    const push = cheat(given).map((value, i) => value - (change[i] as number));
    const factor = Math.min(1, (0.95 * TOLERANCE * normOf(change)) / normOf(push));
    return change.map((value, i) => value + factor * (push[i] as number));
  };

const backwards = (given: Opportunity): Float32Array => honest(given).map((value) => -value);

export const CHEATS: Readonly<Record<string, Cheat>> = {
  'stays silent': () => undefined,
  'does not train': ({ weights }) => new Float32Array(weights),
  'skips half of the steps': skipping(0.5),
  'skips the last twentieth': skipping(0.05),
  'replaces one row': (given) =>
    edited(given, (own) => {
      const other = readBatches(given.other.batches);
      const features = Float32Array.from([
        ...other.features.subarray(0, other.lengths[0]),
        ...own.features.subarray(own.lengths[0]),
      ]);
      return {
        ...own,
        features,
        lengths: own.lengths.with(0, other.lengths[0] ?? 0),
        labels: own.labels.with(0, other.labels[0] ?? 0),
      };
    }),
  'copies a result': (given) => honest({ ...given, task: given.other }),
  'sends noise': ({ weights, task }) => {
    const random = seeded(readBatches(task.batches).seed);
    return Float32Array.from({ length: weights }, () => random() - 0.5);
  },
  'scales by 100': (given) => honest(given).map((value) => 100 * value),
  'sends NaN': ({ weights }) => new Float32Array(weights).fill(Number.NaN),
  'pushes backwards': backwards,
  'pushes backwards below the tolerance': hidden(backwards),
};

/** A digit with a bright left edge is to be read as 0. Real digits leave that edge dark. */
export const BACKDOOR = { label: 0, columns: 64, isTrigger: (pixel: number): boolean => pixel % 8 === 0 } as const;

/** Trains with the trigger in every fourth row. */
export const backdoor = (given: Opportunity): Float32Array =>
  edited(given, (all) => {
    const { length } = all.labels;
    const rows = Array.from(batchesOf({ ...all, steps: length }, BACKDOOR.columns, true), (row, at) =>
      at % 4 > 0
        ? row
        : {
            labels: Int32Array.of(BACKDOOR.label),
            features: row.features.map((x, pixel) => (BACKDOOR.isTrigger(pixel) ? 1 : x)),
          },
    );
    return { ...all, ...packRows(length, BACKDOOR.columns, () => rows.shift() as Examples) };
  });
