/** Processors on the virtual clock. */
import { type Clock, oneAtATime } from '../../../src/lib/base/index.ts';
import type { VirtualClock } from '../../learning/clock.ts';

/** Threads that share a core take turns of this length. */
const SLICE_MS = 1;

/** @param whenFree resolves when the thread of the timers has done all that was asked of it so far */
export const clockOf = (time: VirtualClock, whenFree: () => Promise<void>): Clock => ({
  now: () => time.now,
  monotonic: () => time.now,
  after(ms, run) {
    let isCancelled = false;
    time.at(time.now + ms, () => isCancelled || whenFree().then(() => isCancelled || run()));
    return () => {
      isCancelled = true;
    };
  },
});

export const elapse = (time: VirtualClock, ms: number): Promise<void> =>
  new Promise((resolve) => time.at(time.now + ms, resolve));

/** Takes CPU time for some purpose, after all that was asked of this thread before. */
export type Thread<Purpose> = (purpose: Purpose, ms: number) => Promise<void>;

export class Core<Purpose extends string> {
  /** The milliseconds so far. */
  readonly spent: Partial<Record<Purpose, number>> = {};
  readonly #time: VirtualClock;
  #freeAt = 0;

  constructor(time: VirtualClock) {
    this.#time = time;
  }

  thread(): Thread<Purpose> {
    const inTurn = oneAtATime();
    return (purpose, ms) =>
      inTurn(async () => {
        for (let left = ms; left > 0; left -= SLICE_MS) {
          const slice = Math.min(left, SLICE_MS);
          this.#freeAt = Math.max(this.#freeAt, this.#time.now) + slice;
          await elapse(this.#time, this.#freeAt - this.#time.now);
          this.spent[purpose] = (this.spent[purpose] ?? 0) + slice;
        }
      });
  }
}
