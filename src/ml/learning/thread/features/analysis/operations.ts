import type { ErrorAnalysis, Snapshot } from '../../../types.ts';
import { operation } from '../../core/operation.ts';

/** The analysis of a served version, once training has stopped. */
export const analysisOperations = {
  /** What these weights get wrong on the test rows, and how a trivial model does there. They are moved to the thread. */
  analyze: operation<(snapshot: Snapshot) => ErrorAnalysis>({ movesFirstArgument: true, keepsWeights: true }),
};
