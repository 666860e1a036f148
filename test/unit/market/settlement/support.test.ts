import { describe, expect, it } from 'vitest';
import {
  creditedSteps,
  reachedByThird,
  supportedSteps,
  type Testimony,
} from '../../../../src/market/settlement/support.ts';

/** The testimony about a key that claims 1,000 steps, from how many of them each of its six auditors doubts. */
const testimonyOf = (doubts: readonly number[]): Testimony => ({
  tallies: doubts.map((doubted) => ({
    claimed: 1000,
    audited: 40,
    failed: Math.sign(doubted),
    doubted,
    stride: 50,
    weight: 1,
  })),
  own: { value: 1000, weight: 1 },
  total: 7,
});

describe('the examples in the comments of support.ts', () => {
  const withLiar = testimonyOf([0, 0, 20, 20, 20, 500]);

  it('support the 1,000 steps that the key and two auditors report', () => {
    expect(supportedSteps(withLiar)).toBe(1000);
  });

  it('credit 960 steps if nobody lies', () => {
    const honest = testimonyOf([0, 0, 20, 20, 20, 20]);
    expect(creditedSteps(honest, honest.tallies)).toBe(960);
  });

  it('credit 940 steps if one auditor reports a balance of 0', () => {
    expect(creditedSteps(withLiar, withLiar.tallies)).toBe(940);
  });

  it('find that more than a third of 10, 8, 6 and 4 reach 8', () => {
    expect(
      reachedByThird(
        [10, 8, 6, 4].map((value) => ({ value, weight: 1 })),
        4,
      ),
    ).toBe(8);
  });
});
