import { describe, expect, it } from 'vitest';
import { runMaskedSchedule } from './schedules.ts';

describe('rounds with masks, with faults and liars', () => {
  it.each([1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 50, 1185])(
    'show only sums of all, and end, with seed %i',
    async (seed) => {
      const { violations, sums } = await runMaskedSchedule(seed);
      expect(violations).toEqual([]);
      expect(sums).toBeGreaterThan(0);
    },
  );
});
