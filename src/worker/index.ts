// The process of `murmur worker run`: it dials a validator, caches the base, and computes tasks in a child process, within the lender's
// limits. It trusts nothing that its host sends, and does not use Kubernetes. Other modules import only this file.
export { type Contribution, ContributionFile } from './contribution.ts';
export { Employment } from './employment.ts';
export { OfferClosedError, WorkerError } from './errors.ts';
export { runEnlisted } from './run-enlisted.ts';
export { runWorker } from './run-worker.ts';
export type { WorkerEvent, WorkerLimits, WorkerOptions } from './types.ts';
export { keyOfWork, parseWorkFile, type WorkFile, workFileText } from './work-file.ts';
