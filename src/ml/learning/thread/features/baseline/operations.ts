import type { AloneResult } from '../../../types.ts';
import { operation } from '../../core/operation.ts';

/** The copy of `learning.baseline`, which a short run leaves unfinished. */
export const baselineOperations = {
  /** Trains the copy for a moment. Gives its result once it no longer improves, and `none` for a model without a copy. */
  trainAlone: operation<() => AloneResult | 'unfinished' | 'none'>({ keepsWeights: true }),
};
