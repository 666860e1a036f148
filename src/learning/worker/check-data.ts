import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { errorMessage } from '../../base/index.ts';
import { DataError } from '../../data/index.ts';
import type { LearnerInit } from '../types.ts';
import { WORKER_LIMITS } from './learner.ts';
import { fromWire, type WireError } from './protocol.ts';

export type CheckDataOptions = Pick<
  LearnerInit,
  'model' | 'data' | 'dataName' | 'ownData' | 'ownReading' | 'start' | 'scratch'
>;

/**
 * Reads data files as a learner would, on a thread of its own, and keeps nothing. No model is loaded, so it can run beside a learner.
 * @throws DataError if a learner would refuse the files
 */
export async function checkData(workerData: CheckDataOptions, signal: AbortSignal): Promise<void> {
  const extension = import.meta.url.endsWith('.ts') ? 'ts' : 'js';
  const worker = new Worker(new URL(`./check-data-worker.${extension}`, import.meta.url), {
    workerData,
    resourceLimits: WORKER_LIMITS,
    execArgv: [],
  });
  try {
    const [refusal] = (await once(worker, 'message', { signal })) as [WireError | undefined];
    if (refusal !== undefined) throw fromWire(refusal);
  } catch (error) {
    if (signal.aborted || error instanceof DataError) throw error;
    const message = `Reading the data failed (${errorMessage(error)}). Check the file with murmur data.`;
    throw new DataError('DataMalformed', message, { cause: error });
  } finally {
    await worker.terminate();
  }
}
