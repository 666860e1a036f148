import type { ModelSpec } from '../../api/index.ts';
import type { DataSpec } from '../data/index.ts';
import { taskOf } from './task/tasks.ts';

/** What this module needs of a Model's spec. */
export type LearnableModelSpec = Pick<ModelSpec, 'task' | 'architecture' | 'learning' | 'serving'> & {
  readonly data: DataSpec;
  readonly versions?: ModelSpec['versions'] | undefined;
  readonly code?: ModelSpec['code'];
};

/** Whether versions describe rows that not everybody may read. Beside private rows, those of `data.source` are public by contract. */
export const describesPrivateRows = ({
  data,
  learning,
  task,
}: Pick<LearnableModelSpec, 'data' | 'task' | 'learning'>): boolean =>
  task !== 'generation' && (data.schema ?? data.source?.builtin ?? learning.privacy) === undefined;

/**
 * The highest loss that a proposed version may have, which is the same for any number of classes. The task itself is not exported: its type
 * would make programs that use the library load TensorFlow.js's types.
 */
export function maxLossOf({ task, architecture }: Pick<ModelSpec, 'task' | 'architecture'>, localLoss: number): number {
  const { lossFactor, lossMargin } = taskOf({ task, architecture, classes: 2 });
  return localLoss * lossFactor + lossMargin;
}
