/** Delay before a container is restarted: none at first, then 10 s, doubled each time up to 5 min. */
const FIRST_MS = 10_000;
const MAX_MS = 5 * 60 * 1000;
/** After a run of this length the delays start over. */
const FORGOTTEN_MS = 2 * MAX_MS;

export class BackOff {
  #next = 0;

  /** @param ranMs duration of the run that has just ended */
  next(ranMs: number): number {
    if (ranMs >= FORGOTTEN_MS) this.#next = 0;
    const now = this.#next;
    this.#next = now === 0 ? FIRST_MS : Math.min(now * 2, MAX_MS);
    return now;
  }
}
