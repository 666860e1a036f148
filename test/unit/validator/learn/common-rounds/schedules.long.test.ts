import { describe, expect, it } from 'vitest';
import { runStudy } from './owners-schedules.ts';
import { runSchedule } from './schedules.ts';

const SCHEDULES = 2000;
const BATCH = 100;

describe('common rounds with lost messages, restarts, lost volumes and liars', () => {
  const firstSeeds = Array.from({ length: SCHEDULES / BATCH }, (_, at) => 1 + at * BATCH);

  it.each(firstSeeds)(
    'settle one result for each round, and end, from seed %i',
    { timeout: 300_000 },
    async (first) => {
      let withLaterTurns = 0;
      for (let seed = first; seed < first + BATCH; seed++) {
        const { simulation, hasEnded } = await runSchedule(seed);
        const results = Math.max(...[...simulation.settled.values()].map(({ size }) => size));
        const age = simulation.nodes[0]!.state?.due?.age;
        expect({ seed, results, hasEnded, age }).toEqual({ seed, results: 1, hasEnded: true, age: 3 });
        withLaterTurns += Number(simulation.highestTurn > 0);
      }
      expect(withLaterTurns).toBeGreaterThan(BATCH / 10);
    },
  );
});

describe('studies with new agreements, and an owner that replays notes, forges starts and times its votes', () => {
  it.each([1, 101, 201, 301, 401, 501])('keep their promises, from seed %i', { timeout: 300_000 }, async (first) => {
    for (let seed = first; seed < first + BATCH; seed++) expect(await runStudy(seed), `seed ${seed}`).toEqual([]);
  });
});
