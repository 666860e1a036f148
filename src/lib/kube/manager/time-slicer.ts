import type { Clock } from '../../base/index.ts';

/** Maximum time without a pause, if callers ask often enough. */
const SLICE_MS = 10;

/**
 * Interrupts long work, so that timers and I/O are not delayed. Reconciles that have nothing to do never wait for I/O, so
 * thousands of them in a row would otherwise block the event loop. Paused callers continue in order, as many as there is
 * time for before the next pause.
 */
export class TimeSlicer {
  readonly #clock: Clock;
  readonly #waiting: (() => void)[] = [];
  #since = Number.NEGATIVE_INFINITY;
  #scheduled = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The pause that the caller has to await; undefined while there is time left. */
  pause(): Promise<void> | undefined {
    if (!this.#isOver()) return undefined;
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      this.#scheduleSlice();
    });
  }

  #isOver(): boolean {
    return this.#clock.monotonic() - this.#since >= SLICE_MS;
  }

  #scheduleSlice(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    setImmediate(() => {
      this.#scheduled = false;
      this.#since = this.#clock.monotonic();
      this.#resumeNext();
    });
  }

  #resumeNext(): void {
    if (this.#waiting.length === 0) return;
    if (this.#isOver()) {
      this.#scheduleSlice();
      return;
    }
    this.#waiting.shift()?.();
    // A tick that is requested in a microtask runs after all microtasks, which is when the resumed caller awaits something.
    queueMicrotask(() => process.nextTick(() => this.#resumeNext()));
  }
}
