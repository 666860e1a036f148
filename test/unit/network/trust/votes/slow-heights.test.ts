import { describe, expect, test } from 'vitest';
import {
  type Height,
  hasFailed,
  newHeight,
  newModel,
  type PendingProposal,
} from '../../../../../src/network/trust/votes/heights.ts';

const SLOT_MS = 10_000;
const members = ['a', 'b'].map((peerId) => ({ peerId, stakeKey: peerId, weight: 1 }));

function heightWith(state: PendingProposal['state'], proposer = 'b'): Height {
  const proposal = { network: 'n', model: 'm', age: 20, version: 'v', proposer };
  const own = proposer === 'a' ? proposal : 'none';
  return { ...newHeight(20, 0), own, proposals: new Map([[proposer, { proposal, arrivedAt: 0, state }]]) };
}

function failsAfter(turns: number, height: Height, isSlow = true): boolean {
  const rules = { everyAge: 20, quorum: '2/3', minimumVoters: 2, isSlow };
  return hasFailed(newModel('m'), height, { now: turns * SLOT_MS, slotMs: SLOT_MS, self: 'a', members, rules });
}

test('a height stays open while the checkers of a slow proposer are awaited, and for one more turn', () => {
  const waiting = heightWith('waiting').proposals.get('b')!;
  const height = { ...newHeight(20, 0), proposals: new Map([['b', { ...waiting, arrivedAt: 2 * SLOT_MS }]]) };
  const rules = { everyAge: 20, quorum: '2/3', minimumVoters: 2, isSlow: true, sharesChecks: true };
  const failsAt = (turns: number): boolean =>
    hasFailed(newModel('m'), height, { now: turns * SLOT_MS, slotMs: SLOT_MS, self: 'a', members, rules });
  expect([7, 8].map(failsAt)).toEqual([false, true]);
});

describe('a height of a slow model, after every member had a turn', () => {
  test.each<[string, Height]>([
    ['its version is being built', { ...newHeight(20, 0), own: 'building' }],
    ['the own proposal waits to be scored', heightWith('waiting', 'a')],
    ['a proposal is being scored', heightWith('scoring')],
    ['a proposal was just accepted', heightWith('accepted')],
    ['the vote is being signed', { ...heightWith('accepted'), vote: 'signing' }],
  ])('stays open while %s, but not forever', (_, height) => {
    expect(failsAfter(5, height)).toBe(false);
    expect(failsAfter(60, height)).toBe(true);
    expect(failsAfter(5, height, false)).toBe(true);
  });

  test.each<[string, Height]>([
    ['a proposal could not be fetched', heightWith('waiting')],
    ['a proposal was rejected', heightWith('rejected')],
    ['the signer has refused the vote', { ...heightWith('accepted'), vote: 'refused' }],
  ])('is given up if %s', (_, height) => {
    expect(failsAfter(5, height)).toBe(true);
  });
});
