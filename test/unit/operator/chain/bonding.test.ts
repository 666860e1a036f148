import { expect, it, vi } from 'vitest';
import { bondingCalls } from '../../../../src/operator/chain/bonding.ts';
import { jobCalls } from '../../../../src/operator/jobs/calls.ts';
import { matchJobs } from '../../../../src/operator/jobs/match.ts';
import { anAddress, TOKEN } from '../../market/chain/views.ts';
import { ACCEPTS, job, KEYS, viewOf } from '../jobs/fixtures.ts';

it.each([
  [0n, 4, 0n],
  [3n, 1, 4n],
  [9n, 0, 9n],
])('with %s tokens reserved for workers, an account of 4 posts %s bonds', async (reserved, bonds, keptFromStorage) => {
  const [view, address, balance] = [viewOf([job(1, 600)]), anAddress(0xa2), 4n * TOKEN];
  const matches = matchJobs({ view, accepts: ACCEPTS });
  const forStorage = vi.fn(async () => []);
  const { jobs } = await bondingCalls({
    ...{ view, account: address, tokens: balance, reserved: reserved * TOKEN, forStorage },
    chain: { balances: async () => ({ gas: 1n, token: balance }) },
    forJobs: (tokens) =>
      jobCalls({ view, matches, ourKeys: KEYS, account: { address, tokens }, isWorking: () => true }),
  });
  expect(jobs).toHaveLength(bonds);
  expect(forStorage).toHaveBeenCalledWith(keptFromStorage * TOKEN);
});
