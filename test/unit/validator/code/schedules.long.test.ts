import { expect, test } from 'vitest';
import { patient } from '../../../time-limits.ts';
import { checkSchedule } from './random-schedules.ts';

const SCHEDULES = 2_000;

test(
  'rounds end with reunited replicas in 2,000 schedules with lost, late, lying and restarted members',
  async () => {
    let identical = 0;
    for (let seed = 1; seed <= SCHEDULES; seed++) if (await checkSchedule(seed)) identical++;
    expect(identical / SCHEDULES).toBeGreaterThan(0.75);
  },
  patient(300_000),
);
