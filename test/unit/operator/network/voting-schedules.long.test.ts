import { expect, it } from 'vitest';
import { runSchedule } from './voting-schedule.ts';

/** Number of schedules. 10 000 take a minute and a half. */
const SCHEDULES = Number(process.env.SCHEDULES ?? 2_000);

it('never lets two versions of one height be certified, in many random schedules', () => {
  for (let seed = 1; seed <= SCHEDULES; seed++) expect(runSchedule(seed, 40).conflict, `seed ${seed}`).toBeUndefined();
});

it('would find two where signers with a lost history sign everything', () => {
  const seeds = Array.from({ length: 1_000 }, (_, index) => index + 1);
  expect(seeds.some((seed) => runSchedule(seed, 40, 'lost history').conflict !== undefined)).toBe(true);
});
