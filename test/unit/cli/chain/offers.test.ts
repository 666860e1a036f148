import { expect, it } from 'vitest';
import { chooseOffer } from '../../../../src/cli/worker/chain/offers.ts';
import type { WorkersView } from '../../../../src/market/chain/index.ts';

it('lets nobody enlist for an offer without a budget', () => {
  const viewOf = (budget: bigint) =>
    ({ offers: [{ price: 1n, budget, place: { model: 'digits' } }] }) as unknown as WorkersView;
  expect(chooseOffer(viewOf(1n), 'digits').budget).toBe(1n);
  expect(() => chooseOffer(viewOf(0n), 'digits')).toThrow('no open offer');
});
