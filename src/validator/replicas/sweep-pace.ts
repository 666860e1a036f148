import type { ChunkStore } from '../../network/chunks/index.ts';

const BYTES_PER_TURN = 2 ** 30;
const MAX_TURNS = 30;

/**
 * A sweep over all chunks takes time from inference, so a large store is swept less often.
 * @returns a function to call in each turn of a loop, which says whether to sweep
 */
export function sweepPace(store: Pick<ChunkStore, 'usedBytes'>): () => boolean {
  let turns = MAX_TURNS;
  return () => {
    turns += 1;
    if (turns < Math.min(MAX_TURNS, store.usedBytes / BYTES_PER_TURN)) return false;
    turns = 0;
    return true;
  };
}
