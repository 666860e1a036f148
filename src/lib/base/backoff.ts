import type { Clock } from './clock.ts';
import type { Random } from './random.ts';

/** Exponential backoff without jitter: `baseMs`, doubled `retries` times, at most `maxMs`. */
export const backoffMs = (retries: number, baseMs: number, maxMs: number): number =>
  Math.min(maxMs, baseMs * 2 ** retries);

export interface BackoffOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly baseMs: number;
  readonly maxMs: number;
  /** After this time without a failure, the delay starts from the beginning. */
  readonly resetAfterMs: number;
}

/** Exponential backoff with jitter: base, 2 x base, ... max, each multiplied by 0.5..1.5, never more than max. */
export class Backoff {
  readonly #options: BackoffOptions;
  #failures = 0;
  #lastFailure = Number.NEGATIVE_INFINITY;

  constructor(options: BackoffOptions) {
    this.#options = options;
  }

  /** To call after a success: the delay starts from the beginning. */
  forget(): void {
    this.#failures = 0;
  }

  /** To call after a failure. @returns ms to wait before the next attempt */
  next(): number {
    const { clock, random, baseMs, maxMs, resetAfterMs } = this.#options;
    const now = clock.monotonic();
    if (now - this.#lastFailure > resetAfterMs) this.#failures = 0;
    this.#lastFailure = now;
    const delay = backoffMs(this.#failures, baseMs, maxMs);
    this.#failures += 1;
    return Math.min(maxMs, delay * (0.5 + random()));
  }
}
