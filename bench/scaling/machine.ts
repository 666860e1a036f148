import { oneAtATime } from '../../src/lib/base/index.ts';
import type { VirtualClock } from '../learning/clock.ts';

/** What a validator spends its core on. */
export const USES = ['training', 'messages', 'judging', 'votes', 'test rows', 'background'] as const;
export type Use = (typeof USES)[number];

/** Work that was really done, and what it would have cost. */
export interface Priced<Result> {
  readonly result: Result;
  readonly costs: Partial<Readonly<Record<Use, number>>>;
}

export interface MachineOptions {
  /** Work takes this many times its price. */
  readonly slowness: number;
  readonly megabits: number;
}

/** One simulated core with an uplink. The main thread of a validator interrupts its training thread. Times are milliseconds. */
export class Machine {
  readonly spent = Object.fromEntries(USES.map((use) => [use, 0])) as Record<Use, number>;
  sentBytes = 0;
  readonly #clock: VirtualClock;
  readonly #options: MachineOptions;
  readonly #trainingThread = oneAtATime();
  #mainFreeAt = 0;
  #mainTotal = 0;
  #uplinkFreeAt = 0;

  constructor(clock: VirtualClock, options: MachineOptions) {
    this.#clock = clock;
    this.#options = options;
  }

  /** Resolves when the main thread has done this work. */
  onMain(use: Use, price: number): Promise<void> {
    const takes = price * this.#options.slowness;
    this.spent[use] += takes;
    this.#mainTotal += takes;
    this.#mainFreeAt = Math.max(this.#mainFreeAt, this.#clock.now) + takes;
    return this.#until(this.#mainFreeAt);
  }

  /** Does the work when its turn has come, and resolves when its price has passed. */
  onTrainingThread<Result>(work: () => Priced<Result>): Promise<Result> {
    return this.#trainingThread(async () => {
      const { result, costs } = work();
      let rest = Math.max(0, this.#mainFreeAt - this.#clock.now);
      for (const use of USES) {
        const takes = (costs[use] ?? 0) * this.#options.slowness;
        this.spent[use] += takes;
        rest += takes;
      }
      while (rest > 0) {
        const before = this.#mainTotal;
        await this.#until(this.#clock.now + rest);
        rest = this.#mainTotal - before;
      }
      return result;
    });
  }

  /** Resolves when these bytes have left, after those that were sent before. */
  upload(bytes: number): Promise<void> {
    this.sentBytes += bytes;
    this.#uplinkFreeAt = Math.max(this.#uplinkFreeAt, this.#clock.now) + (8 * bytes) / (1000 * this.#options.megabits);
    return this.#until(this.#uplinkFreeAt);
  }

  #until(time: number): Promise<void> {
    return new Promise((resolve) => this.#clock.at(time, resolve));
  }
}
