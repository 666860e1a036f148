import { collectAllGarbage } from '../../../lib/threads/index.ts';
import type { LearnerInit, Snapshot } from '../types.ts';
import { memoryOf } from './protocol.ts';

/** From this size of the weights on, garbage is collected after each call. It takes about 15 ms, which is little beside such a call. */
const LARGE_BYTES = 16 * 1024 * 1024;

/**
 * Frees the memory of arrays that this thread no longer uses, such as received models, unless the weights are small.
 * By itself V8 lets more than 100 MB of them wait: it collects garbage when its heap is full, and arrays are outside of it.
 */
export function collectGarbage(weightBytes = LARGE_BYTES): void {
  if (weightBytes >= LARGE_BYTES) collectAllGarbage();
}

/** Frees the memory of a snapshot at once. Its weights are empty afterwards. */
export function freeSnapshot(snapshot: Snapshot): void {
  for (const memory of memoryOf(snapshot)) memory.transfer(0);
}

/** Frees the weights of a restored version once a learner has copied them. Whatever still refers to the version keeps only its description. */
export function freeStart(start: LearnerInit['start']): void {
  if (start !== undefined && 'tensors' in start) freeSnapshot({ age: 0, tensors: start.tensors });
}
