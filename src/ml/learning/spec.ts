import type { ModelSpec } from '../../api/index.ts';
import type { DataSpec } from '../data/index.ts';
import type { CodeFacts } from './code-types.ts';
import { taskOf } from './task/tasks.ts';

const CODE_LOSS_FACTOR = 1.5;
const CODE_MARGIN_SHARE = 0.1;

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
 * @param code of the learner. Its loss can have any scale, so the margin is a share of the loss of its first weights
 */
export function maxLossOf(
  { task, architecture }: Pick<ModelSpec, 'task' | 'architecture'>,
  localLoss: number,
  code?: CodeFacts,
): number {
  if (code !== undefined) return localLoss * CODE_LOSS_FACTOR + code.baselineLoss * CODE_MARGIN_SHARE;
  const { lossFactor, lossMargin } = taskOf({ task, architecture, classes: 2 });
  return localLoss * lossFactor + lossMargin;
}
