import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { encode, MalformedError } from '../../../../../src/lib/codec/index.ts';
import {
  addressOf,
  decodeVotingSet,
  encodeVotingSet,
  type SetVote,
  verifyVote,
  voteDigest,
  votingSetOf,
} from '../../../../../src/network/trust/index.ts';
import { key, versionCid } from '../fixtures.ts';

const keys = Array.from({ length: 8 }, (_, index) => key(index).publicKey);
const member = (index: number, weight = 1) => ({ stakeKey: keys[index]!, weight });
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

describe('a voting set', () => {
  const set = votingSetOf([member(1, 5), member(2, 6), member(3, 7), member(4, 0)])!;

  it('has the digest that ethers 6.17 calculates for the same typed data', () => {
    expect(hex(addressOf(key(1).publicKey))).toBe('87f6433eae757df1f471bf9ce03fe32d751ff9a0');
    expect(set.digest).toBe('dc09bededeac8480883cd65318b407a9f56f7e1181ae70660db95027d40cef0b');
  });

  it('is the same for members in any order, and does not contain those without weight', () => {
    const again = votingSetOf([member(3, 7), member(4, 0), member(1, 5), member(2, 6)]);
    expect(again?.digest).toBe(set.digest);
    expect(again?.voters).toHaveLength(3);
    expect(votingSetOf([member(1, 0)])).toBeUndefined();
  });

  it('is the same after it was encoded and decoded', () => {
    expect(decodeVotingSet(encodeVotingSet(set))).toEqual(set);
  });

  const bytes = (index: number): Uint8Array => Buffer.from(key(index).publicKey, 'hex');
  it.each([
    ['no voters', []],
    ['a key twice', [[bytes(1), 1], [bytes(1), 1]]], // biome-ignore format: as short as the others
    ['a voter without weight', [[bytes(1), 0]]],
    ['a key that is no point of the curve', [[new Uint8Array(33).fill(2).fill(255, 1), 1]]],
  ])('is refused with %s', (_what, voters) => {
    expect(() => decodeVotingSet(encode({ v: 1, voters }))).toThrow(MalformedError);
  });

  it('keeps every weight below a third where at least four vote, and lowers no other weight', () => {
    const weights = fc.array(fc.oneof(fc.integer({ min: 1, max: 20 }), fc.maxSafeNat()), {
      minLength: 1,
      maxLength: 8,
    });
    fc.assert(
      fc.property(weights, (given) => {
        const asked = new Map(given.map((weight, index) => [keys[index], weight]));
        const { voters, total } = votingSetOf(given.map((weight, index) => member(index, weight)))!;
        const most = Math.max(...voters.map(({ weight }) => weight));
        const isLimited = voters.some(({ stakeKey, weight }) => weight !== asked.get(stakeKey));
        if (voters.length < 4) expect(isLimited).toBe(false);
        else expect(3n * BigInt(most)).toBeLessThan(total);
        for (const { stakeKey, weight } of voters) expect(weight === asked.get(stakeKey) || weight === most).toBe(true);
      }),
      { numRuns: 50 },
    );
  });
});

describe('a vote of version 2', () => {
  const vote: SetVote = {
    v: 2,
    network: 'default/testnet',
    model: 'b8a7c0de-0000-4000-8000-000000000001',
    age: 1200,
    version: versionCid(7),
    set: 'dc09bededeac8480883cd65318b407a9f56f7e1181ae70660db95027d40cef0b',
    voter: key(1).publicKey,
  };

  it('has the digest that ethers 6.17 calculates, and its signature by that wallet is valid', () => {
    expect(hex(voteDigest(vote))).toBe('94ed6493d4f107b57b37fd67b49d87b2a94a5b327a3fc8f85298c2ee342000b0');
    const signature = Buffer.from(
      '704c4319232fef397cf1157354ec660da4da9b02d8a39c47310a5e6623f100781e6cf8ef2f7d2c03cf8b6c8f7f27a63ada55d0be3edc6945b7deb962b65d94a2',
      'hex',
    );
    expect(verifyVote({ vote, signature })).toBe(true);
    expect(verifyVote({ vote: { ...vote, voter: key(2).publicKey }, signature })).toBe(false);
    expect(verifyVote({ vote: { ...vote, set: '0'.repeat(64) }, signature })).toBe(false);
  });
});
