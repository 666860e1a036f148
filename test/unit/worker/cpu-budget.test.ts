import { expect, it } from 'vitest';
import { CpuBudget } from '../../../src/worker/cpu-budget.ts';

it('rests until the CPU time of a task is within the limit, and saves up at most a second', () => {
  let now = 0;
  const budget = new CpuBudget(0.5, () => now);
  const restAfterTask = (ms: number): number => {
    now += ms;
    budget.spend(ms);
    return budget.restMs();
  };
  expect(restAfterTask(3000)).toBe(3000);
  now = 60_000;
  expect(budget.restMs()).toBe(0);
  expect(restAfterTask(3000)).toBe(2000);
});
