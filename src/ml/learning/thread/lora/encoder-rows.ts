/** How an encoder with an adapter reads the rows of a table. */
import type { TaskName } from '../../../../api/index.ts';
import type { Task } from '../../task/task.ts';
import { readTokens } from './token-rows.ts';

export const encoderHeadOf = (task: TaskName | undefined, classes: number) =>
  task === 'regression'
    ? ({ units: 1, loss: 'meanSquaredError' } as const)
    : ({ units: classes, loss: 'crossEntropy' } as const);

export function labelledInputOf(isText: boolean, row: Float32Array, label: number, task: Task) {
  const { offset = 0, factor = 1 } = task.output.scaling ?? {};
  const input = isText ? readTokens(row).tokens : row;
  return { input, target: (label - offset) * factor, weight: task.weight(label) };
}
