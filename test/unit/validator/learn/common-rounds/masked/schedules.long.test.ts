import { describe, expect, it } from 'vitest';
import { runMaskedSchedule } from './schedules.ts';

const SCHEDULES = 2000;
const BATCH = 100;

describe('rounds with masks, with lost messages, restarts, lost volumes, other owners and liars', () => {
  const firstSeeds = Array.from({ length: SCHEDULES / BATCH }, (_, at) => 1 + at * BATCH);

  it.each(firstSeeds)('show only sums of all, settle one result, and end, from seed %i', async (first) => {
    const seen = { sums: 0, parts: 0, results: 0, withLaterTurns: 0 };
    for (let seed = first; seed < first + BATCH; seed++) {
      const { violations, sums, parts, results, hasLaterTurns } = await runMaskedSchedule(seed);
      expect({ seed, violations }).toEqual({ seed, violations: [] });
      seen.sums += sums;
      seen.parts += parts;
      seen.results += results;
      seen.withLaterTurns += Number(hasLaterTurns);
    }
    for (const count of Object.values(seen)) expect(count).toBeGreaterThan(BATCH / 4);
  });

  it.each([1, 101])('do so too if they skip absent owners, and leave out no other, from seed %i', async (first) => {
    let withLeftOut = 0;
    for (let seed = first; seed < first + BATCH; seed++) {
      const { violations, hasLeftOut } = await runMaskedSchedule(seed, true);
      expect({ seed, violations }).toEqual({ seed, violations: [] });
      withLeftOut += Number(hasLeftOut);
    }
    expect(withLeftOut).toBeGreaterThan(BATCH / 4);
  });
});
