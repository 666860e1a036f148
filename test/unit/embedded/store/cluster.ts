import type { Clock } from '../../../../src/embedded/dependencies.ts';
import type { Store, StoreOptions } from '../../../../src/embedded/store/index.ts';
import { openStore } from '../../../../src/embedded/store/index.ts';
import { builtIn, resourcesOf } from './kinds.ts';

/** A fake clock that the test advances. */
export class FakeClock implements Clock {
  #now = Date.parse('2026-01-01T00:00:00Z');
  #timers: { readonly at: number; readonly run: () => void }[] = [];

  now(): number {
    return this.#now;
  }

  after(ms: number, run: () => void): () => void {
    const timer = { at: this.#now + ms, run };
    this.#timers.push(timer);
    return () => {
      this.#timers = this.#timers.filter((one) => one !== timer);
    };
  }

  advance(ms: number): void {
    this.#now += ms;
    const due = this.#timers.filter(({ at }) => at <= this.#now);
    this.#timers = this.#timers.filter(({ at }) => at > this.#now);
    for (const { run } of due) run();
  }
}

/** Seeded random numbers. */
export function seededRandom(seed = 1): () => number {
  let state = seed;
  return () => {
    state = (Math.imul(state, 1_103_515_245) + 12_345) & 0x7fffffff;
    return state / 0x80000000;
  };
}

/** Logged warnings and errors, for tests that expect none. */
export const loggedErrors: string[] = [];
export const log = {
  debug() {},
  info() {},
  warn: (_: object, message: string) => void loggedErrors.push(message),
  error: (fields: object, message: string) => void loggedErrors.push(`${message}: ${JSON.stringify(fields)}`),
};

/** A store with a few kinds, in memory by default. */
export const open = (options: Partial<StoreOptions> = {}): Promise<Store> =>
  openStore({ resources: builtIn, resourcesOf, clock: new FakeClock(), random: seededRandom(), log, ...options });
