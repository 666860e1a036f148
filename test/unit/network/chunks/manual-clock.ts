import type { Clock } from '../../../../src/lib/base/index.ts';

/** A clock that stands still until it is told to go on. */
export class ManualClock implements Clock {
  #now = 0;
  readonly #sleepers = new Set<{ readonly until: number; readonly wake: () => void }>();

  /** Stands still, so that code which measures time with the wall clock fails its tests. */
  now(): number {
    return 0;
  }

  monotonic(): number {
    return this.#now;
  }

  after(ms: number, wake: () => void): () => void {
    const sleeper = { until: this.#now + ms, wake };
    this.#sleepers.add(sleeper);
    return () => void this.#sleepers.delete(sleeper);
  }

  /** Advances by `ms`. Timers fire in order, and their work finishes unless it needs a real disk. */
  async pass(ms: number): Promise<void> {
    const end = this.#now + ms;
    for (;;) {
      await settled();
      const next = [...this.#sleepers].sort((a, b) => a.until - b.until)[0];
      if (next === undefined || next.until > end) break;
      this.#now = next.until;
      this.#sleepers.delete(next);
      next.wake();
    }
    this.#now = end;
  }
}

/** Everything has happened that can without time, network or a real disk. */
export async function settled(): Promise<void> {
  for (let turn = 0; turn < 20; turn++) await new Promise(setImmediate);
}
