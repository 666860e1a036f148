import { describe, expect, it } from 'vitest';
import { Patience, type RoundReport } from '../../../../src/validator/learn/loops/code-rounds/patience.ts';
import { partnersOf } from '../../../../src/validator/learn/loops/code-rounds/round-partners.ts';

describe('the partners of a round', () => {
  const members = [...'abcdefghi'];
  const of = (self: string, peers: 'random' | 'exponential', isLast = false) =>
    partnersOf(4, { uid: 'model', self, members, peers, fanout: 3, isLast });

  it.each(['random', 'exponential'] as const)('expect those who send to them, with peers: %s', (peers) => {
    for (const self of members) {
      const senders = members.filter((other) => of(other, peers).receivers.includes(self));
      expect(senders).toHaveLength(3);
      expect(of(self, peers).senders.toSorted()).toEqual(senders);
    }
  });

  it('are all others in the last round', () => {
    expect(of('a', 'random', true).receivers.toSorted()).toEqual(members.slice(1));
  });
});

describe('patience', () => {
  const waiting: RoundReport = { age: 0, problem: { reason: 'WaitingForCode', message: '' } };
  const HOUR = 3_600_000;
  /** Whether the weights of `b` with age 3 are still awaited after this time. */
  const awaitsAfter = (ms: number, reports: Record<string, RoundReport | undefined>): boolean => {
    let now = 0;
    const patience = new Patience({
      others: () => Object.keys(reports),
      canDoWithout: (missing) => 2 * missing.length <= Object.keys(reports).length,
      reportOf: (peer) => reports[peer],
      firstAge: () => 0,
      timeoutMs: HOUR / 2,
      monotonic: () => now,
    });
    patience.awaits('b', 3, 0);
    now = ms;
    return patience.awaits('b', 3, 0);
  };

  it.each([
    ['waits for a pod that is a little late', 20_000, { b: waiting, c: { age: 2 } }, true],
    ['goes on without a pod that stays away', 120_000, { b: waiting, c: { age: 2 } }, false],
    ['goes on without a validator that is silent', 120_000, { b: undefined, c: { age: 2 } }, false],
    ['does not go on alone', 10 * HOUR, { b: waiting, c: waiting }, true],
    ['waits for a slow round', HOUR - 1, { b: { age: 2 } }, true],
    ['gives up on a validator that only claims to train', HOUR, { b: { age: 2 } }, false],
    ['does not wait for code that has finished earlier', 0, { b: { age: 2, rounds: 2 } }, false],
    ['does not wait for a validator that has moved on', 0, { b: { age: 4 } }, false],
  ])('%s', (_, ms, reports, expected) => {
    expect(awaitsAfter(ms, reports)).toBe(expected);
  });
});
