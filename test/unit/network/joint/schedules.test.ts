import { describe, expect, it } from 'vitest';
import { runSchedule } from '../../../fault/agreements/schedule.ts';

describe('seeded schedules of agreements and votes', () => {
  it('never give two certificates or two successors, and honest owners converge', async () => {
    const outcomes = await Promise.all(Array.from({ length: 10 }, (_, at) => runSchedule(at + 1)));
    expect(outcomes.flatMap(({ violations }) => violations)).toEqual([]);
    for (const what of ['successors', 'certificates', 'restores']) {
      expect(
        outcomes.some(({ counts }) => counts[what]! > 0),
        what,
      ).toBe(true);
    }
  });

  it('find two certificates for one height if two thirds of the weight are enough', async () => {
    expect((await runSchedule(5, '2/3')).violations[0]).toMatch(/^two certificates for height/);
  });
});
