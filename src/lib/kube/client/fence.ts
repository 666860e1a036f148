import type { Clock } from '../../base/index.ts';

/**
 * Whether this process may write. The client checks before each write, and again right before the first byte is sent, since
 * the process may be suspended or the write may wait for a connection in between. It also limits the write's deadline to the
 * remaining time, so that no write is in progress when another process may already lead.
 */
export interface Fence {
  /** For how many ms writes are still allowed, on the monotonic clock. 0 or less: they are not. Infinity: there is no fence. */
  remainingMs(): number;
}

/** No fence, for a process that is the only one. */
export const open: Fence = { remainingMs: () => Number.POSITIVE_INFINITY };

/** A fence that the elector extends at each renewal of the lease. It is closed at first. */
export class LeaseFence implements Fence {
  readonly #clock: Clock;
  #until = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  remainingMs(): number {
    return this.#until - this.#clock.monotonic();
  }

  /** Allows writes until this time. Monotonic ms. */
  allowUntil(monotonic: number): void {
    this.#until = monotonic;
  }

  close(): void {
    this.#until = Number.NEGATIVE_INFINITY;
  }
}
