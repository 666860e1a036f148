import { describe, expect, it } from 'vitest';
import type { ChainJob, ChainView, Holding } from '../../../../src/market/chain/index.ts';
import { bondsCondition } from '../../../../src/operator/chain/bond-status.ts';
import { NO_BONDS, readBonds, withCalls, withView } from '../../../../src/operator/chain/bonds.ts';
import type { Followed } from '../../../../src/operator/chain/follower.ts';
import { aJob, anAddress, aView } from '../../market/chain/views.ts';
import { useOf } from './worlds.ts';

const [key, foreign] = [anAddress(1), anAddress(2)];
const ours = new Set([key]);
const { block, periodSeconds } = aView();
const now = block.time * 1000;
const withJob = (job: Partial<ChainJob>): ChainView => aView({ jobs: [aJob({ id: 1, ...job })] });

/** @param left the part of its period that each challenge has left */
function held(holding: Partial<Holding>, ...left: number[]): ChainView {
  const holdings = [
    { key, payer: key, state: 'Open', until: 0, openChallenges: left.length, bond: 1n, ...holding } as const,
  ];
  const challenges = left.map((part, index) => ({
    key,
    index,
    challenger: foreign,
    deadline: block.time + part * periodSeconds,
    fee: 0n,
  }));
  const offer = { offeredAt: 1, periods: 9, vacant: 0, pay: 1n, bond: 1n, challengeFee: 0n, registerUntil: 0 };
  return withJob({ closedAt: 1, storage: { ...offer, holdings, challenges } });
}

describe('the record of bonds', () => {
  it('has a job from the call that posts a bond until that is returned', () => {
    const posted = withView(withCalls(NO_BONDS, [{ do: 'take', job: 1, key }]), withJob({}), ours, now);
    expect(posted.jobs).toEqual([1]);
    expect(
      withView(posted, withJob({ closedAt: 1, bonds: [{ key, payer: key, state: 'Returned' }] }), ours, now),
    ).toEqual(NO_BONDS);
  });

  it('has each of our losses once, also after a restart', () => {
    const view = withJob({ bonds: [key, foreign].map((it) => ({ key: it, payer: it, state: 'Lost' })) });
    const saved = JSON.stringify(withView(readBonds('damaged'), view, ours, 5));
    expect(withView(readBonds(saved), view, ours, 6).losses).toEqual([{ job: 1, key, of: 'training', seenAt: 5 }]);
  });
});

const problem = { reason: 'GasLow', message: 'No gas.' } as const;
const lost = (hoursAgo: number) => ({
  bonds: withView(NO_BONDS, held({ state: 'Failed' }), ours, now - hoursAgo * 3_600_000),
});

it.each<readonly [string, string, ChainView, Partial<Followed>]>([
  ['Reconciled', 'a new challenge', held({}, 0.9), {}],
  ['Reconciled', "another owner's challenge", held({ key: foreign, openChallenges: 1 }), { problem }],
  ['Reconciled', 'a loss of two days ago', aView(), lost(48)],
  ['BondLost', 'a loss of today', aView(), lost(1)],
  ['ChallengeUnanswered', 'an old challenge, even after a loss', held({}, 0.9, 0.4), lost(1)],
  ['ChallengeNotFound', 'a challenge that is only counted', held({ openChallenges: 2 }, 0.9), {}],
  ['CannotAnswer', 'a holding without gas', held({}), { sendProblem: problem }],
  ['CannotAnswer', 'a holding on a stalled endpoint', { ...held({}), block: { ...block, time: 0 } }, {}],
])('gives BondsSafe the reason %s for %s', (reason, _, view, followed) => {
  const world = { network: {} as never, use: useOf(view), followed: followed as Followed, ours, now };
  expect(bondsCondition(world).reason).toBe(reason);
});
