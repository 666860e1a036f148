/** A token bucket with a burst size and a refill rate per second. */
export class RateLimit {
  readonly #burst: number;
  readonly #perSecond: number;
  #tokens: number;
  #at: number;

  /** @param now monotonic milliseconds */
  constructor(burst: number, perSecond: number, now: number) {
    this.#burst = burst;
    this.#perSecond = perSecond;
    this.#tokens = burst;
    this.#at = now;
  }

  /** Takes a token; false if there is none. */
  take(now: number): boolean {
    this.#fill(now);
    if (this.#tokens < 1) return false;
    this.#tokens -= 1;
    return true;
  }

  /** Whether the bucket is full again, like a new one. */
  isFull(now: number): boolean {
    this.#fill(now);
    return this.#tokens >= this.#burst;
  }

  #fill(now: number): void {
    this.#tokens = Math.min(this.#burst, this.#tokens + ((now - this.#at) / 1000) * this.#perSecond);
    this.#at = now;
  }
}

/** A token bucket for each client. Full ones are deleted, so only recent clients take memory. */
export class RateLimits {
  readonly #burst: number;
  readonly #perSecond: number;
  readonly #now: () => number;
  readonly #by = new Map<string, RateLimit>();

  constructor(burst: number, perSecond: number, now: () => number) {
    this.#burst = burst;
    this.#perSecond = perSecond;
    this.#now = now;
  }

  take(client: string): boolean {
    const now = this.#now();
    if (!this.#by.has(client)) for (const [other, bucket] of this.#by) if (bucket.isFull(now)) this.#by.delete(other);
    const bucket = this.#by.get(client) ?? new RateLimit(this.#burst, this.#perSecond, now);
    this.#by.set(client, bucket);
    return bucket.take(now);
  }
}
