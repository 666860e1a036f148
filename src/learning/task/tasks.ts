import type { TaskName } from '../../api/index.ts';
import { classification } from './classification.ts';
import { regression } from './regression.ts';
import type { Task } from './task.ts';
import type { TaskOptions } from './task-options.ts';

const TASKS: Readonly<Record<TaskName, (options: TaskOptions) => Task>> = { classification, regression };

/** The task of a model. It takes a ModelDescription too. */
export const taskOf = (options: TaskOptions): Task => TASKS[options.task ?? 'classification'](options);
