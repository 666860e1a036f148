import { untilAborted } from '../../../lib/base/index.ts';
import { isSameTraining, type Replay, type TaskThread } from '../../../ml/learning/index.ts';
import type { SetupParts } from '../../../network/overlay/index.ts';
import type { WorkEvidence } from './evidence.ts';

/** `incomparable`: the task is of another release, base or spec. */
export type Finding = Replay['verdict'] | 'incomparable';

export interface ExamineOptions {
  /** What this validator would give its own workers. */
  readonly own: SetupParts;
  readonly start: (setup: Uint8Array) => Promise<Pick<TaskThread, 'examine' | 'close'>>;
  readonly signal: AbortSignal;
}

/**
 * Replays evidence whose signature was checked. Only the Model of the own charter is ever loaded.
 * @throws what says nothing about the worker, such as a lack of memory or an invalid task
 */
export async function examine(evidence: WorkEvidence, { own, start, signal }: ExamineOptions): Promise<Finding> {
  const { setup, batches, result, signature } = evidence;
  if (setup.release !== own.release || setup.base?.cid !== own.base?.cid || !isSameTraining(setup.bytes, own.bytes))
    return 'incomparable';
  // All validators get the same noise, which the host could not foresee.
  const seed = Buffer.from(signature).readUInt32LE();
  const thread = await start(setup.bytes);
  try {
    return (await untilAborted(thread.examine({ start: evidence.start, batches }, result, seed), signal)).verdict;
  } finally {
    await thread.close();
  }
}
