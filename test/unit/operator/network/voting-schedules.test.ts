import { expect, it } from 'vitest';
import { runSchedule } from './voting-schedule.ts';

const seeds = Array.from({ length: 100 }, (_, index) => index + 1);

it('never lets two versions of one height be certified, in 100 random schedules', () => {
  const outcomes = seeds.map((seed) => ({ seed, ...runSchedule(seed, 40) }));
  expect(outcomes.filter(({ conflict }) => conflict !== undefined)).toEqual([]);
  expect(outcomes.reduce((sum, { certified }) => sum + certified, 0)).toBeGreaterThan(300);
  expect(outcomes.reduce((sum, { sets }) => sum + sets, 0)).toBeGreaterThan(200);
  expect(outcomes.reduce((sum, { refused }) => sum + refused, 0)).toBeGreaterThan(0);
});

it('would find two where a new voting set counts before the old one has stopped', () => {
  expect(seeds.some((seed) => runSchedule(seed, 40, 'new set without closing').conflict !== undefined)).toBe(true);
});

it('would find two where the quorum is that of stake times factor', () => {
  expect(seeds.some((seed) => runSchedule(seed, 40, 'factors instead of stake').conflict !== undefined)).toBe(true);
});
