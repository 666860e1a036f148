import type { TaskName } from '../../../api/index.ts';
import { ModelError } from '../../data/index.ts';
import { classification } from './classification.ts';
import { generation } from './generation.ts';
import { regression } from './regression.ts';
import type { Task } from './task.ts';
import type { TaskOptions } from './task-options.ts';

const TASKS: Readonly<Partial<Record<TaskName, (options: TaskOptions) => Task>>> = {
  classification,
  regression,
  generation,
};

/** The task of a model. It takes a ModelDescription too. */
export function taskOf(options: TaskOptions): Task {
  const { task = 'classification' } = options;
  const create = TASKS[task];
  if (create === undefined) throw new ModelError(`Task ${task} is not trained. Remove data from the spec.`);
  return create(options);
}
