import type { Architecture, TaskName } from '../../../api/index.ts';

/** Regression: a model learns `(label - offset) * factor`. */
export interface TargetScaling {
  readonly offset: number;
  readonly factor: number;
  /** Whether a negative prediction is replaced by 0. */
  readonly nonNegative?: true;
}

/** What selects and configures the task of a model. A ModelDescription has all that predictions need. */
export interface TaskOptions {
  /** Default: classification. */
  readonly task?: TaskName | undefined;
  readonly architecture: Architecture;
  /** Number of classes; 0 for regression. */
  readonly classes: number;
  /** For regression. Default: the labels are learned as they are. */
  readonly targetScaling?: TargetScaling | undefined;
  /** For classification: how much a row of each class counts in the loss. Default: 1. */
  readonly classWeights?: readonly number[] | undefined;
}
