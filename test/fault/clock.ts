import { type Clock, systemClock } from '../../src/lib/base/index.ts';

/** The system clock with an adjustable offset for the wall time. The monotonic time is not affected. */
export class JumpingClock implements Clock {
  #offsetMs = 0;
  readonly monotonic = systemClock.monotonic;
  readonly after = systemClock.after;

  now(): number {
    return systemClock.now() + this.#offsetMs;
  }

  /** Sets the offset of the wall clock. */
  stand(offsetMs: number): void {
    this.#offsetMs = offsetMs;
  }
}
