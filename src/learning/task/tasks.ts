import { classification } from './classification.ts';
import type { Task, TaskOptions } from './task.ts';

/** All tasks. Each returns undefined for a model of another task. The last one is the default. */
const TASKS: readonly ((options: TaskOptions) => Task | undefined)[] = [classification];

/** The task of a model. */
export function taskOf(options: TaskOptions): Task {
  for (const create of TASKS) {
    const task = create(options);
    if (task !== undefined) return task;
  }
  throw new Error('No task applies to this model.');
}
