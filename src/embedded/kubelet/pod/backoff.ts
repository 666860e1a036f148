import { backoffMs } from '../../../lib/base/index.ts';

const INITIAL_MS = 10_000;
const MAX_MS = 5 * 60 * 1000;
/** A run of this length resets the backoff. */
const RESET_AFTER_MS = 2 * MAX_MS;

/** Delay before a container is restarted: none at first, then 10 s, doubled each time up to 5 min. */
export class RestartBackoff {
  #restarts = 0;

  /** @param ranMs duration of the run that has just ended */
  next(ranMs: number): number {
    if (ranMs >= RESET_AFTER_MS) this.#restarts = 0;
    const restarts = this.#restarts;
    this.#restarts += 1;
    return restarts === 0 ? 0 : backoffMs(restarts - 1, INITIAL_MS, MAX_MS);
  }
}
