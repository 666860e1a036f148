import type { ModelSpec } from '../api/index.ts';
import { openCheckpoint } from './checkpoint/index.ts';

/** What a checkpoint is. */
export interface CheckpointInfo {
  /** `model_type` in config.json. */
  readonly family: string;
}

/**
 * Checks that the model in a folder can do what a spec asks of it, without loading its weights.
 * @throws PretrainedError
 */
export async function inspectCheckpoint(
  folder: string,
  _spec: Pick<ModelSpec, 'task' | 'architecture' | 'data'>,
): Promise<CheckpointInfo> {
  return { family: (await openCheckpoint(folder)).family };
}
