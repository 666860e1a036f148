import fc from 'fast-check';
import { decodeFunctionResult, encodeFunctionData } from 'viem';
import { expect, it, onTestFinished } from 'vitest';
import { jobsAbi } from '../../../../src/market/chain/compiled/jobs.ts';
import type { Hex } from '../../../../src/market/chain/index.ts';
import { quote } from '../../../../src/market/settlement/index.ts';
import { deployForTest } from '../chain/anvil.ts';
import { newKey, submitCall } from '../chain/calls.ts';

it('a quote is that of the contract', async () => {
  const market = await deployForTest({ founders: [newKey()] });
  onTestFinished(market.stop);
  const terms = { pay: 'audits', periods: 100 } as const;
  const jobs = [
    // At the lowest price, and with a budget that is soon spent.
    { terms: { ...terms, work: 999_983, firstPrice: 9n, maxPrice: 11n }, funds: 50n },
    { terms: { ...terms, work: 1_000_003, firstPrice: 10n ** 18n + 7n, maxPrice: 2n * 10n ** 18n }, funds: 10n ** 19n },
  ];
  for (const job of jobs) await market.owner.sender.sendAndWait(submitCall(job));
  const work = fc.array(fc.oneof(fc.constant(0), fc.nat(3_000_000)), { minLength: 1, maxLength: 30, size: 'max' });

  for (const { id, price, budget, terms } of (await market.chain.view({ at: 'latest' })).jobs)
    for (const done of fc.sample(work, 25)) {
      const call = { abi: jobsAbi, functionName: 'quote' } as const;
      const data = encodeFunctionData({ ...call, args: [BigInt(id), BigInt(done.length - 1), done.map(BigInt)] });
      const reply = await market.anvil.request<Hex>('eth_call', { to: market.deployment.contracts.jobs, data });
      const ours = quote({ wanted: terms.work, price, maxPrice: terms.maxPrice, earned: 0n, budget }, done);
      expect([ours.price, ours.earned]).toEqual(decodeFunctionResult({ ...call, data: reply }));
    }
  expect.assertions(50);
});
