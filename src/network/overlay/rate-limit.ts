/** Counts events by key, in windows of time. The counts are forgotten when a window ends. */
export class RateLimit {
  readonly #max: number;
  readonly #windowMs: number;
  readonly #now: () => number;
  readonly #counts = new Map<string, number>();
  #since = Number.NEGATIVE_INFINITY;

  /** @param now monotonic time in milliseconds */
  constructor(max: number, windowMs: number, now: () => number = () => performance.now()) {
    this.#max = max;
    this.#windowMs = windowMs;
    this.#now = now;
  }

  /** Whether the key has had fewer events than the maximum in this window. */
  hasRoom(key: string): boolean {
    const now = this.#now();
    if (now - this.#since >= this.#windowMs) {
      this.#since = now;
      this.#counts.clear();
    }
    return (this.#counts.get(key) ?? 0) < this.#max;
  }

  /** Counts events, if there is room for one more. */
  take(key: string, events = 1): boolean {
    if (!this.hasRoom(key)) return false;
    this.#counts.set(key, (this.#counts.get(key) ?? 0) + events);
    return true;
  }
}
