/** The rows of a task: how many it gets, and how they are packed and divided among its steps. */
import type { Examples } from '../../data/index.ts';
import type { TaskBatches } from './task-format.ts';
import { MAX_TASK_SHARE, type RoundPlan } from './types.ts';

export interface TaskSize {
  readonly steps: number;
  readonly rows: number;
}

/**
 * Shortens a round, and then its tasks, since the host keeps all their rows in memory.
 * @param room for all tasks together, in updates of the host
 */
export function fitPlan(plan: RoundPlan, room: number): RoundPlan {
  const shares = plan.shares.map((share) => Math.min(share, MAX_TASK_SHARE));
  const fitting = room / shares.reduce((sum, share) => sum + share, 0);
  if (fitting < 1) return { updates: 1, shares: shares.map((share) => share * fitting) };
  return { updates: Math.min(plan.updates, Math.floor(fitting)), shares };
}

/** A task has the host's steps with other batch sizes. If batches would be too noisy for the learning rate, it has fewer steps. */
export function taskSizeOf(share: number, steps: number, batchSize: number): TaskSize {
  const smallest = Math.ceil(batchSize / MAX_TASK_SHARE);
  const rows = Math.max(smallest, Math.round(Math.min(share, MAX_TASK_SHARE) * steps * batchSize));
  return { rows, steps: Math.min(steps, Math.floor(rows / smallest)) };
}

/** @param next returns one row, which is valid until the next call */
export function packRows(rows: number, columns: number, next: () => Examples): Omit<TaskBatches, 'seed' | 'steps'> {
  const [labels, lengths, all] = [new Float32Array(rows), new Int32Array(rows), new Float32Array(rows * columns)];
  let end = 0;
  for (let row = 0; row < rows; row++) {
    const example = next();
    const length = example.features.findLastIndex((value) => value !== 0) + 1;
    all.set(example.features, end);
    labels.set(example.labels, row);
    lengths[row] = length;
    end += length;
  }
  return { labels, lengths, features: all.subarray(0, end) };
}

/** The mini-batch of each step. */
export function* batchesOf(task: TaskBatches, columns: number, hasClasses: boolean): Generator<Examples> {
  let [row, at] = [0, 0];
  for (let step = 1; step <= task.steps; step++) {
    const labels = task.labels.slice(row, Math.floor((step * task.labels.length) / task.steps));
    const features = new Float32Array(labels.length * columns);
    for (let to = 0; to < features.length; to += columns) {
      const end = at + (task.lengths[row++] as number);
      features.set(task.features.subarray(at, end), to);
      at = end;
    }
    yield { features, labels: hasClasses ? Int32Array.from(labels) : labels };
  }
}
