import { describe, expect, it } from 'vitest';
import type { Certificate } from '../../../../../src/network/trust/index.ts';
import { newModel } from '../../../../../src/network/trust/votes/heights.ts';
import { Resender } from '../../../../../src/network/trust/votes/resend.ts';
import { Tally } from '../../../../../src/network/trust/votes/tally.ts';

const RESEND_MS = 2_000;
const latest: Certificate = { v: 1, network: 'n', model: 'm', age: 100, version: 'v', charterSeq: 1, signatures: [] };

/** The members that send their certificate when `act` is called for each at this time. */
function senders(size: number, now: number, act: 'certified' | 'catchUp', isRelay = false): readonly string[] {
  const members = Array.from({ length: size }, (_, at) => ({ peerId: `peer-${at}`, stakeKey: `${at}`, weight: 1 }));
  const sent: string[] = [];
  for (const { peerId } of members) {
    const resender = new Resender({
      self: peerId,
      members: () => members,
      clock: { now: () => now },
      send: () => sent.push(peerId),
      isRelay: () => isRelay,
      resendMs: RESEND_MS,
      announceMs: 30_000,
    });
    resender[act](Object.assign(newModel('m', new Tally()), { latest, announcedAt: 0 }), true);
  }
  return sent;
}

describe.each(['certified', 'catchUp'] as const)('after %s, the certificate is sent', (act) => {
  it('by all members of a small network', () => {
    expect(senders(8, RESEND_MS, act)).toHaveLength(8);
  });

  it('by eight members of a large one', () => {
    expect(senders(100, RESEND_MS, act)).toHaveLength(8);
  });

  it('by every relay', () => {
    expect(senders(100, RESEND_MS, act, true)).toHaveLength(100);
  });
});

it('every member has its turn to answer a peer that stays behind', () => {
  const turns = [1, 2, 3].flatMap((turn) => senders(20, turn * RESEND_MS, 'catchUp'));
  expect(new Set(turns).size).toBe(20);
});

it('a member answers out of turn if a peer keeps asking and nobody else answers', () => {
  const members = Array.from({ length: 1000 }, (_, at) => ({ peerId: `peer-${at}`, stakeKey: `${at}`, weight: 1 }));
  const state = Object.assign(newModel('m', new Tally()), { latest, announcedAt: 0 });
  const sentAt: number[] = [];
  for (const now of [1, 2, 3].map((turn) => turn * RESEND_MS)) {
    const common = { members: () => members, isRelay: () => false, resendMs: RESEND_MS, announceMs: 30_000 };
    new Resender({ ...common, self: 'peer-500', clock: { now: () => now }, send: () => sentAt.push(now) }).catchUp(
      state,
    );
  }
  expect(sentAt).toEqual([3 * RESEND_MS]);
});
