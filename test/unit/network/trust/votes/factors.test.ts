import { describe, expect, it } from 'vitest';
import type { Factors } from '../../../../../src/lib/base/index.ts';
import {
  type CertifierOptions,
  certificateOf,
  certify,
  faultTolerance,
  hasMajority,
  proposerOrderByWeight,
  verifyCertificate,
  votingSetOf,
} from '../../../../../src/network/trust/index.ts';
import { key, setVote, vote } from '../fixtures.ts';
import { Fleet, MODEL, RULES } from './fleet.ts';

const keys = [0, 1, 2, 3].map(key);
const members = keys.map(({ publicKey }) => ({ stakeKey: publicKey, weight: 1 }));
const set = votingSetOf(members)!;
const table = (...factors: readonly number[]): Factors =>
  new Map(factors.map((factor, index) => [members[index]!.stakeKey, factor]));
/** The first three have a quorum of the stake, and 3/7 of stake times factor. */
const LOW = table(25, 25, 25);
const votes = keys.map((one) => setVote(one, set));
const ofThree = certificateOf(votes.slice(0, 3), set)!;

function fleetWith(factors: (index: number) => readonly Factors[], dead: readonly number[] = []): Fleet {
  const change = (index: number): Partial<CertifierOptions> => ({
    votingSet: () => ({ kind: 'set', digest: set.digest, set }),
    factors: () => factors(index),
    // Real signatures would take most of the time.
    sign: async () => new Uint8Array(64).fill(index + 1),
    verify: ({ signature }) => signature.some((byte) => byte !== 0),
  });
  return new Fleet({ change, dead });
}

const agesOf = (fleet: Fleet) => fleet.alive.map(({ certifier }) => certifier.latest(MODEL)?.age);

describe('a certificate', () => {
  const check = (signers: number, ...factors: readonly Factors[]) =>
    verifyCertificate(certificateOf(votes.slice(4 - signers), set)!, [], RULES, { set, factors, verify: () => true });

  it('needs more than half of stake times factor, by one of the tables of its height', () => {
    expect(check(3, table(100, 25, 25, 25))).toEqual({ ok: false, why: 'below-majority' });
    expect(check(3, table(100, 25, 25, 50))).toEqual({ ok: false, why: 'below-majority' });
    expect(check(3, table(100, 25, 25, 55))).toEqual({ ok: true });
    expect(check(3, table(100, 25, 25, 25), table())).toEqual({ ok: true });
  });

  it('needs the quorum of the stake, whatever the factors are', () => {
    expect(hasMajority(new Set([members[3]!.stakeKey]), members, [LOW])).toBe(true);
    expect(check(2, LOW)).toEqual({ ok: false, why: 'below-quorum' });
  });

  it('needs the majority also without a voting set', () => {
    const old = certify(
      keys.slice(0, 3).map((one) => vote(one)),
      members,
      RULES,
      1,
    )!;
    expect(verifyCertificate(old, members, RULES, { factors: [LOW] })).toEqual({ ok: false, why: 'below-majority' });
  });
});

describe('validators with factors', () => {
  it('certify without the well-rated one only when a new charter raises their factors', async () => {
    let factors = [LOW];
    const fleet = fleetWith(() => factors, [3]);
    fleet.advance(100);
    await fleet.seconds(25);
    expect(fleet.messages('vote')).not.toEqual([]);
    expect(agesOf(fleet)).toEqual([undefined, undefined, undefined]);
    factors = [];
    await fleet.seconds(1);
    expect(agesOf(fleet)).toEqual([100, 100, 100]);
  });

  it('complete a certificate that has only the stake, as older releases send it', () => {
    const fleet = fleetWith(() => [LOW]);
    expect(fleet.tell(0, 'peer-1', { v: 2, kind: 'certificate', certificate: ofThree })).toBe('taken');
    expect(fleet.validators[0]!.certified).toEqual([]);
    fleet.tell(0, 'peer-3', { v: 2, kind: 'vote', signed: votes[3]! });
    expect(fleet.validators[0]!.certified.map(({ signatures }) => signatures.length)).toEqual([4]);
  });

  it('notice a wrong signature in such a certificate', () => {
    const certificate = { ...ofThree, signatures: ofThree.signatures.with(1, new Uint8Array(64)) };
    expect(fleetWith(() => [LOW]).tell(0, 'peer-1', { v: 2, kind: 'certificate', certificate })).toBe('forged');
  });

  it('take turns by stake times factor', async () => {
    const fleet = fleetWith(() => [LOW]);
    const heights = [100, 200, 300, 400, 500, 600, 700, 800];
    const firstBy = (low: number) => {
      const peers = fleet.members.map(({ peerId }, index) => ({ peerId, weight: index < 3 ? low : 1 }));
      return heights.map((height) => proposerOrderByWeight(MODEL, height, peers)[0]);
    };
    for (const height of heights) {
      fleet.advance(height);
      await fleet.settle();
    }
    const proposers = fleet.messages('proposal').map((one) => one.kind === 'proposal' && one.proposal.proposer);
    expect(proposers).toEqual(firstBy(0.25));
    expect(proposers).not.toEqual(firstBy(1));
  });

  it('certify each height in the first turn while only half of them have the new factors', async () => {
    const fleet = fleetWith((index) => (index % 2 === 0 ? [] : [table(), LOW]));
    for (const height of [100, 200, 300, 400, 500, 600]) {
      fleet.advance(height);
      await fleet.settle();
      expect(agesOf(fleet)).toEqual([height, height, height, height]);
    }
  });
});

it('counts fewer validators that may be offline if one has most of the weighted stake', () => {
  const withFactors = (...factors: readonly number[]) =>
    faultTolerance(
      factors.map((factor) => ({ weight: 1, factor })),
      RULES,
    );
  expect(withFactors(25, 25, 25, 100)).toEqual({ byzantine: 1, offline: 0 });
  expect(withFactors(25, 25, 100, 100)).toEqual({ byzantine: 1, offline: 1 });
});
