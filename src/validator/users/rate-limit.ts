/** A token bucket for each key. Full ones are deleted, so only recent keys take memory. */
export class RateLimits {
  readonly #burst: number;
  readonly #perSecond: number;
  readonly #now: () => number;
  readonly #buckets = new Map<string, { readonly tokens: number; readonly at: number }>();

  /** @param now monotonic milliseconds */
  constructor(burst: number, perSecond: number, now: () => number) {
    this.#burst = burst;
    this.#perSecond = perSecond;
    this.#now = now;
  }

  /** Takes a token; false if there is none. */
  take(key: string): boolean {
    const now = this.#now();
    if (!this.#buckets.has(key))
      for (const other of this.#buckets.keys())
        if (this.#tokens(other, now) >= this.#burst) this.#buckets.delete(other);
    const tokens = this.#tokens(key, now);
    if (tokens < 1) return false;
    this.#buckets.set(key, { tokens: tokens - 1, at: now });
    return true;
  }

  #tokens(key: string, now: number): number {
    const { tokens, at } = this.#buckets.get(key) ?? { tokens: this.#burst, at: now };
    return Math.min(this.#burst, tokens + ((now - at) / 1000) * this.#perSecond);
  }
}
