import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  cappedWeights,
  faultTolerance,
  type QuorumRules,
  reachesQuorum,
} from '../../../../../src/network/trust/index.ts';

const membersOf = (weights: readonly number[]) => weights.map((weight, at) => ({ stakeKey: `${at}`, weight }));
const twoThirds: QuorumRules = { quorum: '2/3', minimumVoters: 1 };

describe('capped weights', () => {
  it.each([
    { stakes: [9, 2, 1, 1], weights: [1, 1, 1, 1] },
    { stakes: [2, 1, 1, 1, 1], weights: [1, 1, 1, 1, 1] },
    { stakes: [900, 100, 100, 100], weights: [149, 100, 100, 100] },
    { stakes: [4, 3, 3, 3], weights: [4, 3, 3, 3] },
    { stakes: [9, 1, 1, 0], weights: [9, 1, 1, 0] },
  ])('are $weights for the stakes $stakes', ({ stakes, weights }) => {
    expect(cappedWeights(membersOf(stakes))).toEqual(membersOf(weights));
  });

  it('let four or more tolerate one validator that votes twice or is down', () => {
    fc.assert(
      fc.property(fc.array(fc.integer({ min: 1, max: 30 }), { minLength: 4, maxLength: 9 }), (stakes) => {
        const { byzantine, offline } = faultTolerance(cappedWeights(membersOf(stakes)), twoThirds);
        return byzantine >= 1 && offline >= 1;
      }),
    );
  });
});

describe('the fault tolerance', () => {
  it.each([
    { weights: [], byzantine: 0, offline: 0 },
    { weights: [1], byzantine: 0, offline: 0 },
    { weights: [1, 1, 1], byzantine: 0, offline: 1 },
    { weights: [2, 2, 1, 1], byzantine: 0, offline: 1 },
    { weights: [1, 1, 1, 1], byzantine: 1, offline: 1 },
    { weights: [1, 1, 1, 1, 1, 1], byzantine: 1, offline: 2 },
    { weights: [1, 1, 1, 1, 1, 1, 1], byzantine: 2, offline: 2 },
  ])('of the weights $weights is $byzantine byzantine and $offline offline', ({ weights, ...expected }) => {
    expect(faultTolerance(membersOf(weights), twoThirds)).toEqual(expected);
  });

  it('holds for all quorums that a small network has', () => {
    const rulesOf = fc.record({
      quorum: fc.constantFrom('2/3', '3/5', '3/4', '1/1'),
      minimumVoters: fc.integer({ min: 1, max: 3 }),
    });
    const weightsOf = fc.array(fc.integer({ min: 1, max: 6 }), { minLength: 3, maxLength: 6 });
    fc.assert(
      fc.property(weightsOf, rulesOf, (weights, rules) => {
        const members = membersOf(weights);
        const subsets = Array.from(
          { length: 2 ** members.length },
          (_, bits) => new Set(members.filter((_, at) => (bits >> at) & 1).map(({ stakeKey }) => stakeKey)),
        );
        const quorums = subsets.filter((voters) => reachesQuorum(voters, members, rules));
        const leastShared = Math.min(
          ...quorums.flatMap((a) => quorums.map((b) => [...a].filter((key) => b.has(key)).length)),
        );
        const mostFailing = Math.max(...subsets.filter((voters) => !quorums.includes(voters)).map(({ size }) => size));
        const { byzantine, offline } = faultTolerance(members, rules);
        expect(byzantine).toBeLessThan(leastShared);
        expect(offline).toBe(members.length - mostFailing - 1);
      }),
    );
  });
});
