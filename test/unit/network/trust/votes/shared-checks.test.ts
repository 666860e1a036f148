import fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ModelRules, Verdict } from '../../../../../src/network/trust/index.ts';
import { dutyOf } from '../../../../../src/network/trust/votes/shared-checks.ts';
import { versionCid } from '../fixtures.ts';
import { Fleet, MODEL, RULES } from './fleet.ts';

interface Setting {
  readonly count?: number;
  readonly rules?: Partial<ModelRules>;
  /** Places in the order of the proposers. */
  readonly dead?: readonly number[];
  readonly isKnownDead?: boolean;
  /** The result of an evaluation, by the place of the voter. */
  readonly verdict?: (place: number) => Verdict;
}

/** A fleet that shares its checks, and the places of those that have evaluated a proposal. */
function sharing({ count = 4, rules, dead = [], isKnownDead = false, verdict = () => 'accept' }: Setting = {}) {
  const order = new Fleet({ count }).order(100);
  const absent = new Set(isKnownDead ? dead.map((place) => `peer-${order[place]}`) : []);
  const evaluated = new Set<number>();
  const fleet = new Fleet({
    count,
    dead: dead.map((place) => order[place]!),
    change: (index) => ({
      rules: () => ({ ...RULES, isSlow: true, sharesChecks: true, ...rules }),
      absent: () => absent,
      async score(_, isVouchedFor) {
        if (isVouchedFor) return 'accept';
        evaluated.add(order.indexOf(index));
        return verdict(order.indexOf(index));
      },
    }),
  });
  const isCertified = (): boolean => fleet.alive.some(({ certified }) => certified.length > 0);
  return { fleet, evaluated, isCertified };
}

it.each([
  [2, {}, 2],
  [4, {}, 2],
  [8, {}, 3],
  [8, { quorum: '3/4' }, 5],
  [4, { quorum: '1/1' }, 4],
  [8, { quorum: '51/100' }, 3],
  [4, { minimumVoters: 4 }, 4],
  [4, { sharesChecks: false }, 4],
])('of %d voters with the rules %o, the first %d evaluate a proposal', async (count, rules, checkers) => {
  const { fleet, evaluated, isCertified } = sharing({ count, rules });
  fleet.advance(101);
  await fleet.settle();
  expect(isCertified()).toBe(true);
  expect(evaluated).toEqual(new Set(Array(checkers).keys()));
});

it('has all voters evaluate the last version at once', async () => {
  const { fleet, evaluated, isCertified } = sharing();
  for (const { certifier } of fleet.alive) certifier.conclude(MODEL, 100);
  await fleet.settle();
  expect([isCertified(), evaluated.size]).toEqual([true, 4]);
});

it('relies on nobody until training has gone beyond the height', async () => {
  const { fleet, evaluated, isCertified } = sharing();
  fleet.advance(100);
  await fleet.settle();
  expect(isCertified()).toBe(false);
  fleet.advance(101);
  await fleet.settle();
  expect([isCertified(), evaluated.size]).toEqual([true, 2]);
});

it('passes over a checker that is known to be absent', async () => {
  const { fleet, evaluated, isCertified } = sharing({ dead: [1], isKnownDead: true });
  fleet.advance(101);
  await fleet.settle();
  expect([isCertified(), evaluated]).toEqual([true, new Set([0, 2])]);
});

it('steps in after five seconds for a checker that stays silent', async () => {
  const { fleet, isCertified } = sharing({ dead: [1] });
  fleet.advance(101);
  await fleet.settle();
  await fleet.seconds(4);
  expect(isCertified()).toBe(false);
  await fleet.seconds(1);
  expect(isCertified()).toBe(true);
});

it('stays with the proposal that it has seen first, when that of an earlier proposer comes late', async () => {
  const { fleet } = sharing({ dead: [0, 1, 2] });
  const [first, second, , self = 0] = fleet.order(100);
  fleet.advance(101);
  await fleet.seconds(15);
  for (const [at, index] of [second, first].entries()) {
    const proposer = `peer-${index}`;
    const proposal = { network: fleet.network, model: MODEL, age: 100, version: versionCid(at), proposer };
    fleet.tell(self, proposer, { v: 1, kind: 'proposal', proposal });
  }
  await fleet.seconds(36);
  expect(fleet.messages('vote')).toMatchObject([{ signed: { vote: { version: versionCid(0) } } }]);
});

it('gets no honest vote for bad weights from two liars among eight, although both are checkers', async () => {
  const { fleet } = sharing({ count: 8, verdict: (place) => (place < 2 ? 'accept' : 'reject') });
  fleet.advance(101);
  await fleet.settle();
  await fleet.seconds(9);
  const voters = fleet.messages('vote').map((message) => message.kind === 'vote' && message.signed.vote.voter);
  expect(new Set(voters).size).toBe(2);
});

it('never relies on one voter, or on a third of the weight', () => {
  const voter = fc.record({ weight: fc.nat(20), hasVoted: fc.boolean(), isAbsent: fc.boolean() });
  fc.assert(
    fc.property(fc.array(voter, { minLength: 1 }), fc.constantFrom('51/100', '2/3', '1/1'), (drawn, quorum) => {
      const voters = drawn.map((one, at) => ({ ...one, peerId: String(at) }));
      const total = voters.reduce((sum, { weight }) => sum + weight, 0);
      const voted = voters.filter(({ hasVoted }) => hasVoted);
      const known = { self: 'self', proposer: '0', hasGoneOn: true, isWaitOver: true };
      const duty = dutyOf({ ...known, voters, total: BigInt(total), rules: { quorum, minimumVoters: 1 } });
      const isTooLittle = voted.length < 2 || 3 * voted.reduce((sum, { weight }) => sum + weight, 0) <= total;
      expect(duty).toBeOneOf(isTooLittle ? ['evaluate'] : ['evaluate', 'rely']);
    }),
    { seed: 1 },
  );
});
