import { it } from 'vitest';
import { expectToReunite } from './hostile-schedule.ts';

const SCHEDULES = 2000;

it(`replicas reunite in ${SCHEDULES} hostile schedules`, { timeout: 900_000 }, async () => {
  for (let seed = 1; seed <= SCHEDULES; seed++) await expectToReunite(seed);
});
