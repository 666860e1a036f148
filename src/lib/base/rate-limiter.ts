export interface RateLimit {
  /** Tokens that a key gets in each period. A token is whatever the caller counts: a request, a byte, a millisecond. */
  readonly tokens: number;
  readonly periodMs: number;
  /**
   * - `window`: the bucket holds `tokens`. It is full again one period after the first of them was spent, and any debt is forgiven then.
   * - `{ burst }`: the bucket holds `burst` tokens and fills steadily. A debt is paid off at the same rate. With a burst of 1 nothing is
   *   saved up, so each amount is followed by a pause in proportion to it.
   */
  readonly refill: 'window' | { readonly burst: number };
}

interface Bucket {
  /** Tokens that were missing from a full bucket at the time `at`. For a window, `at` is when it began. */
  readonly spent: number;
  readonly at: number;
}

/** Fewer buckets than this are not worth a sweep. */
const MIN_SWEEP_SIZE = 64;

/**
 * A token bucket for each key, such as a peer. A limit on everybody together needs no key.
 *
 * ```ts
 * // Each user may send 40 requests at once, and then two in a second.
 * const requests = new RateLimiter({ tokens: 2, periodMs: 1000, refill: { burst: 40 } }, clock.monotonic);
 * if (!requests.take({ key: user })) throw new Refusal('busy', 'too many requests');
 * ```
 *
 * Guarantees
 * - Keys do not affect each other, and a refused request costs nothing.
 * - A key takes two numbers of memory, however much it asks for. Full buckets are forgotten, so there are never more buckets than 64, or
 *   twice the most keys that have lacked tokens at one time.
 *
 * Caveat: one token admits any amount, and the rest becomes a debt. Otherwise a message larger than the bucket could never pass. Callers
 * limit the size of a single message themselves.
 */
export class RateLimiter {
  readonly #limit: RateLimit;
  readonly #capacity: number;
  readonly #monotonic: () => number;
  readonly #buckets = new Map<string, Bucket>();
  #sweepAtSize = MIN_SWEEP_SIZE;

  /** @param monotonic the time in milliseconds */
  constructor(limit: RateLimit, monotonic: () => number) {
    this.#limit = limit;
    this.#capacity = limit.refill === 'window' ? limit.tokens : limit.refill.burst;
    this.#monotonic = monotonic;
  }

  /** The number of keys that take memory. */
  get size(): number {
    return this.#buckets.size;
  }

  /** The tokens that a key has now. A debt is negative. */
  balance(key = ''): number {
    return this.#capacity - this.#bucketAt(key, this.#monotonic()).spent;
  }

  /** Whether a key has a token. */
  hasRoom(key = ''): boolean {
    return this.balance(key) >= 1;
  }

  /** Milliseconds until a key has a token, or 0 if it has one now. */
  waitMs(key = ''): number {
    const { tokens, periodMs, refill } = this.#limit;
    const now = this.#monotonic();
    const { spent, at } = this.#bucketAt(key, now);
    const lacking = spent - (this.#capacity - 1);
    if (lacking <= 0) return 0;
    return refill === 'window' ? at + periodMs - now : (lacking * periodMs) / tokens;
  }

  /** Spends an amount, by default one token, if the key has room. Returns whether it had. */
  take({ key = '', amount = 1 }: { readonly key?: string; readonly amount?: number } = {}): boolean {
    if (!this.hasRoom(key)) return false;
    this.spend(amount, { key });
    return true;
  }

  /**
   * Spends an amount, even if the key has no room.
   * @param since when the work began, if its amount was known only afterwards. The time that it took then counts towards its pause.
   */
  spend(amount: number, { key = '', since }: { readonly key?: string; readonly since?: number } = {}): void {
    const { spent, at } = this.#bucketAt(key, since ?? this.#monotonic());
    if (this.#buckets.size >= this.#sweepAtSize && !this.#buckets.has(key)) this.#forgetFullBuckets();
    this.#buckets.set(key, { spent: spent + amount, at });
  }

  /** The bucket of a key, with the tokens that it has got until this time. */
  #bucketAt(key: string, time: number): Bucket {
    const { tokens, periodMs, refill } = this.#limit;
    const bucket = this.#buckets.get(key);
    if (bucket === undefined) return { spent: 0, at: time };
    const elapsedMs = time - bucket.at;
    if (elapsedMs <= 0) return bucket;
    if (refill === 'window') return elapsedMs < periodMs ? bucket : { spent: 0, at: time };
    return { spent: Math.max(0, bucket.spent - (elapsedMs * tokens) / periodMs), at: time };
  }

  /** Runs each time the number of buckets has doubled, so that a new key takes constant time on average. */
  #forgetFullBuckets(): void {
    const now = this.#monotonic();
    for (const key of this.#buckets.keys()) {
      if (this.#bucketAt(key, now).spent === 0) this.#buckets.delete(key);
    }
    this.#sweepAtSize = Math.max(MIN_SWEEP_SIZE, 2 * this.#buckets.size);
  }
}
