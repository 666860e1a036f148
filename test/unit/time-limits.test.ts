import { describe, expect, it } from 'vitest';
import { TimeLimits } from '../time-limits.ts';

/** A machine that is so many times slower than the one that limits are written for, with a clock of its own. */
class Machine {
  #now = 0;
  slowness: number;

  constructor(slowness: number) {
    this.slowness = slowness;
  }

  readonly now = (): number => this.#now;
  readonly work = (): void => this.pass(8.2 * this.slowness);

  pass(ms: number): void {
    this.#now += ms;
  }
}

describe('a limit of a wait', () => {
  it.each([
    [0.25, 1000],
    [1, 1000],
    [3, 3000],
    [500, 20_000],
  ])('of 1000 ms on a machine that is %d times slower is %i ms', (slowness, expected) => {
    expect(Math.abs(new TimeLimits(new Machine(slowness)).patient(1000) - expected)).toBeLessThanOrEqual(1);
  });

  it('follows a machine that gets slow while one waits', () => {
    const machine = new Machine(1);
    const isOver = new TimeLimits(machine).limit(10_000);
    const waitFor = (seconds: number): boolean => {
      for (let at = 0; at < seconds; at += 1) {
        machine.pass(1000);
        if (isOver()) return true;
      }
      return false;
    };
    expect(waitFor(5)).toBe(false);
    machine.slowness = 10;
    expect(waitFor(30)).toBe(false);
    machine.slowness = 1;
    expect(waitFor(10)).toBe(true);
  });

  it('is not measured anew at every look', () => {
    const machine = new Machine(1);
    const isOver = new TimeLimits(machine).limit(10_000);
    isOver();
    const before = machine.now();
    for (let at = 0; at < 1000; at += 1) isOver();
    expect(machine.now()).toBe(before);
  });
});
