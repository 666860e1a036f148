import { describe, expect, it } from 'vitest';
import { depositRisks } from '../../../../src/cli/chain/deposit-risks.ts';
import { quorumWithout } from '../../../../src/cli/chain/quorums.ts';
import { addressOfKey, type ChainKey, type ChainView } from '../../../../src/market/chain/index.ts';
import { aKey, anAddress, aView, TOKEN } from '../../market/chain/views.ts';
import { PARTIES } from '../../network/joint/owners.ts';

const owners = PARTIES.slice(0, 4).map(({ card }) => ({ ...card, seats: card.seats.slice(0, 1), weight: 1 }));
const addresses = owners.map(({ seats }) => addressOfKey(seats[0]!.stakeKey));
const ours = addresses.slice(0, 1);

/** Owner a deposits 100 tokens. @param others what b, c and d have deposited */
function risksOf(limit: number, others: readonly number[], view: Partial<ChainView> = {}): string {
  const keys = addresses.map((key, at): ChainKey => {
    const weight = others[at - 1];
    return weight === undefined ? { key, limit } : aKey(key, { weight, owner: anAddress(at) }, limit);
  });
  const payments = new Map([[ours[0]!, 100n * TOKEN]]);
  return depositRisks({
    view: aView({ keys, ...view }),
    payments,
    wallet: anAddress(9),
    ours,
    agreement: { owners },
  }).join('\n');
}

describe('the first of four owners with agreed deposits', () => {
  const risks = risksOf(100, [], { hasFixedDeposits: true });

  it('is told what a double vote costs now, and when all have deposited', () => {
    expect(risks).toContain('even by accident, it loses 100 TEST (100 %)');
    expect(risks).toContain('deposited as agreed, it loses 76 TEST (76 %)');
  });

  it('can be removed only by all others', () => {
    expect(risks).toContain('if they deposit what they may: b, c and d together.');
    expect(risks).not.toMatch(/from the agreement|moving\.md/);
  });
});

describe('on contracts of 0.3.0', () => {
  const old = { contractsRelease: '0.3.0', hasFixedDeposits: false } as const;

  it('the owner who can still buy a quorum is named', () => {
    const risks = risksOf(601, [100, 100], old);
    for (const words of ['what they may: d alone.', 'may still deposit it: d.', 'timelock', 'challenges', 'moving.md'])
      expect(risks).toContain(words);
    expect(risksOf(600, [100, 100], old)).toContain('No owner can do so now');
  });

  it('a large deposit does not keep its owner in the agreement', () => {
    const risks = risksOf(6000, [10, 10, 10], old);
    expect(risks).toContain('nobody else can remove your keys');
    expect(risks).toContain('from the agreement, which ends your pay: b, c and d together.');
  });
});

it.each([
  [[1, 1, 1], 3, undefined],
  [[1, 1, 1, 0], 2, 'b, c and d together'],
  [[1, 1, 1, 1], 2, 'any 3 of b, c, d and e together'],
  [[5, 5], 4, 'b or c alone'],
  [[1, 9, 1], 8, 'c alone'],
  [[5, 2, 2], 6, 'for example b and c together'],
])('with the powers %j, more than %i is had by: %s', (powers, threshold, text) => {
  const holders = [100, ...powers].map((power, at) => ({ name: 'abcde'[at]!, power }));
  expect(quorumWithout('a', { holders, threshold })).toBe(text);
});
