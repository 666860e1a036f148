import { expect, test } from 'vitest';
import { campaign } from '../fuzz/campaign.ts';

/** The least duration. `npm run fuzz:wire` can run for minutes. */
const DURATION_MS = 10_000;

test('a validator withstands malicious members, keeps certifying with an honest one, and lowers their reputation', async () => {
  const outcome = await campaign({ seed: 1, forMs: DURATION_MS });
  expect(outcome.escaped).toEqual([]);
  expect(Object.keys(outcome.attacks).length).toBeGreaterThan(2);
  expect(outcome.thoughtLessOf).toBeGreaterThan(0);
  expect(outcome.rssMb.most - outcome.rssMb.before).toBeLessThan(1000);
});
