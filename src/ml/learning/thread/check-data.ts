import { errorMessage, systemClock, untilAborted } from '../../../lib/base/index.ts';
import { startWorker, Thread } from '../../../lib/threads/index.ts';
import { DataError, fromData, safe } from '../../data/index.ts';
import { LEARNING_ERRORS } from '../thread-errors.ts';
import type { LearnerInit } from '../types.ts';
import { HEAP_MB } from './sharing.ts';

export type CheckDataOptions = Pick<
  LearnerInit,
  'model' | 'data' | 'dataName' | 'ownData' | 'ownReading' | 'start' | 'scratch'
>;

export interface CheckedData {
  /** How the validator's own file was read, or else the shared one. */
  readonly notes: readonly string[];
  /** Where the own file does not fit the Model. */
  readonly misfits: readonly string[];
}

/**
 * Reads data files as a learner would, on a thread of its own, and keeps nothing. No model is loaded, so it can run beside a learner.
 * @throws DataError if a learner would refuse the files
 */
export async function checkData(options: CheckDataOptions, signal: AbortSignal): Promise<CheckedData> {
  const worker = startWorker(new URL('./check-data-worker.ts', import.meta.url), { name: 'check', heapMb: HEAP_MB });
  const stoppedError = (what: string) => new Error(`the worker ${what}`);
  const thread = new Thread(worker, { clock: systemClock, errors: LEARNING_ERRORS, stoppedError });
  try {
    return (await untilAborted(thread.call(options), signal)) as CheckedData;
  } catch (error) {
    if (signal.aborted || error instanceof DataError) throw error;
    const message = safe`Reading the data failed (${fromData(errorMessage(error))}). Check the file with murmur data.`;
    throw new DataError('DataMalformed', message, { cause: error });
  } finally {
    await thread.close();
  }
}
