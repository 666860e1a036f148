import { expect, test } from 'vitest';
import { campaign } from '../fuzz/campaign.ts';
import { patient } from '../time-limits.ts';

/** Duration, longer on a busy machine. `npm run fuzz:wire` can run for minutes. */
const DURATION_MS = 10_000;

test('a validator withstands malicious members, keeps certifying with an honest one, and lowers their reputation', async () => {
  const outcome = await campaign({ seed: Date.now() % 1000, forMs: patient(DURATION_MS) });
  expect(outcome.escaped).toEqual([]);
  expect(Object.keys(outcome.attacks).length).toBeGreaterThan(2);
  expect(outcome.thoughtLessOf).toBeGreaterThan(0);
  expect(outcome.rssMb.most - outcome.rssMb.before).toBeLessThan(1000);
});
