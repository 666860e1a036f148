/** Reads the file of an enlisted worker, and finds the contract of a market's file. */

import { failed, usageError } from '../../../client/errors.ts';
import type { Address, DeploymentFile } from '../../../market/chain/index.ts';
import { parseWorkFile, WorkerError, type WorkFile } from '../../../worker/index.ts';

/** Undefined if the text is something else. @throws CommandError if it is damaged */
export function workFileIn(text: string): WorkFile | undefined {
  try {
    return parseWorkFile(text);
  } catch (error) {
    throw error instanceof WorkerError ? usageError(error.message, error.fix) : error;
  }
}

/** @throws CommandError */
export function workersContractOf(file: DeploymentFile | undefined): Address {
  if (file?.workers !== undefined) return file.workers.contract;
  throw failed(
    'The file of this market names no contract for workers.',
    'Ask its owner for the newest file. The owner adds the contract with murmur chain deploy-workers.',
  );
}
