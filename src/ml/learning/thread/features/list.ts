import { codeOperations, withoutCode } from '../code-operations.ts';
import { withHooksOnly, withOperations } from '../core/feature.ts';
import { analysisOperations } from './analysis/operations.ts';
import { auditOperations } from './audits/operations.ts';
import { baselineOperations } from './baseline/operations.ts';
import { predictionOperations } from './predictions/operations.ts';
import { userOperations } from './users/operations.ts';
import { workerOperations } from './workers/operations.ts';

/**
 * The features of the training thread, in the order in which they start. It matters for the steps of an update: audits and privacy
 * replace the plain steps, and the features after them wrap the result.
 */
export const FEATURES = [
  withOperations(auditOperations, async () => (await import('./audits/start.ts')).startAudits),
  withHooksOnly(async () => (await import('./privacy.ts')).startPrivacy),
  withHooksOnly(async () => (await import('./epochs.ts')).startEpochs),
  withOperations(baselineOperations, async () => (await import('./baseline/start.ts')).startBaseline),
  withOperations(workerOperations, async () => (await import('./workers/start.ts')).startWorkers),
  withOperations(userOperations, async () => (await import('./users/start.ts')).startUsers),
  withOperations(predictionOperations, async () => (await import('./predictions/start.ts')).startPredictions),
  withOperations(analysisOperations, async () => (await import('./analysis/start.ts')).startAnalysis),
  withOperations(codeOperations, async () => withoutCode),
] as const;
