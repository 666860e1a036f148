import { describe, expect, it } from 'vitest';
import { consentOf, depositCalls } from '../../../../src/cli/chain/deposit-plan.ts';
import { type Deposit, depositDigest, toHex, ZERO_HASH } from '../../../../src/market/chain/index.ts';
import { aDeployment, aKey, anAddress, aView, TOKEN } from '../../market/chain/views.ts';
import { a } from '../../network/joint/owners.ts';

const [key, owner, operator] = [anAddress(1), anAddress(2), anAddress(3)];

function callsFor(amount: bigint | undefined, deposit: Partial<Deposit> = {}) {
  const view = aView({ hasFixedDeposits: true, keys: [aKey(key, { owner, operator, ...deposit }, 150)] });
  return depositCalls(
    { name: 'flock-0', key, node: {} as never },
    { deployment: aDeployment, view, amount, owner, operator },
  );
}

describe('a fixed deposit of 100 whose limit was raised to 150', () => {
  it('gets the rest, whether or not the whole amount is named', () => {
    for (const amount of [undefined, 150n * TOKEN])
      expect(callsFor(amount)).toEqual([{ do: 'topUp', key, amount: 50n * TOKEN }]);
  });

  it('gets nothing from a command with the earlier amount', () => {
    expect(() => callsFor(100n * TOKEN)).toThrow('The agreed deposit of flock-0 is 150 TEST');
  });

  it('gets nothing under notice, or from another wallet', () => {
    expect([callsFor(undefined, { state: 'Leaving' }), callsFor(undefined, { owner: operator })]).toEqual([[], []]);
  });
});

it('a consent counts only for the deployment that it was signed for', () => {
  const [stakeKey, { chainId, contracts }] = [a.stakeKeys[0]!, aDeployment];
  const asked = { identity: ZERO_HASH, owner };
  const signature = toHex(stakeKey.sign(depositDigest({ chainId, stakes: contracts.stakes, ...asked })));
  const node = { status: { stake: { publicKey: stakeKey.publicKey, consent: { ...asked, signature } } } } as never;
  expect(consentOf(node, owner, aDeployment)?.stakeKey).toBe(stakeKey.publicKey);
  expect(consentOf(node, owner, { chainId, contracts: { ...contracts, stakes: anAddress(9) } })).toBeUndefined();
});
