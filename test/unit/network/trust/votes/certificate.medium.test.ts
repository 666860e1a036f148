import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  certificateOf,
  certify,
  decodeCertificate,
  encodeCertificate,
  encodeVotesMessage,
  MAX_SIGNATURES,
  MAX_VOTES_MESSAGE_BYTES,
  parseQuorum,
  reachesQuorum,
  type SetCertificate,
  type SignedVote,
  Tally,
  verifyCertificate,
  votesOf,
  votingSetOf,
} from '../../../../../src/network/trust/index.ts';
import { key, setVote, versionCid, vote } from '../fixtures.ts';

const rules = { quorum: '2/3', minimumVoters: 1 };
const keys = Array.from({ length: 6 }, (_, index) => key(index));
const members = keys.slice(0, 4).map(({ publicKey }) => ({ stakeKey: publicKey, weight: 1 }));
const votes = (...indexes: number[]): SignedVote[] => indexes.map((index) => vote(keys[index]!));

describe('a quorum', () => {
  it.each(['1/2', '2/1', '0/0', '2', '2/0', '-2/3', '0.7', ''])('cannot be "%s"', (text) => {
    expect(() => parseQuorum(text)).toThrow(/is not a quorum/);
  });

  it('is calculated exactly: two thirds of three is two, of four is three, of thirty is twenty', () => {
    for (const [count, needed] of [
      [3, 2],
      [4, 3],
      [30, 20],
    ] as const) {
      const all = Array.from({ length: count }, (_, index) => ({ stakeKey: `k${index}`, weight: 1 }));
      const some = (size: number): Set<string> => new Set(all.slice(0, size).map(({ stakeKey }) => stakeKey));
      expect(reachesQuorum(some(needed), all, rules)).toBe(true);
      expect(reachesQuorum(some(needed - 1), all, rules)).toBe(false);
    }
  });

  it('cannot be reached without members or without weight', () => {
    expect(reachesQuorum(new Set(), [], rules)).toBe(false);
    expect(reachesQuorum(new Set(['a']), [{ stakeKey: 'a', weight: 0 }], rules)).toBe(false);
  });
});

describe('a certificate', () => {
  const good = certify(votes(0, 1, 2), members, rules, 7)!;

  it('is made from enough votes, can be encoded, and is valid', () => {
    expect(certify(votes(0, 1), members, rules, 7)).toBeUndefined();
    const back = decodeCertificate(encodeCertificate(good));
    expect(back).toEqual(good);
    expect(verifyCertificate(back, members, rules)).toEqual({ ok: true });
  });

  it('needs the minimum number of voters, whatever their weight', () => {
    const heavy = [{ stakeKey: keys[0]!.publicKey, weight: 100 }, ...members.slice(1)];
    expect(certify(votes(0), heavy, rules, 1)).toBeDefined();
    expect(certify(votes(0), heavy, { ...rules, minimumVoters: 3 }, 1)).toBeUndefined();
  });

  it.each<[string, () => Parameters<typeof verifyCertificate>, string]>([
    [
      'a voter that is counted twice',
      () => [{ ...good, signatures: [good.signatures[0]!, good.signatures[0]!, good.signatures[1]!] }, members, rules],
      'repeated-voter',
    ],
    [
      'a stranger among its voters',
      () => [certify(votes(0, 1, 2), members, rules, 1)!, members.slice(1), rules],
      'not-a-member',
    ],
    ['too few voters', () => [{ ...good, signatures: good.signatures.slice(1) }, members, rules], 'below-quorum'],
    ['signatures of another version', () => [{ ...good, version: versionCid(9) }, members, rules], 'bad-signature'],
    ['signatures of another age', () => [{ ...good, age: 200 }, members, rules], 'bad-signature'],
    ['signatures of another network', () => [{ ...good, network: 'other' }, members, rules], 'bad-signature'],
  ])('is not valid with %s', (_what, args, why) => {
    expect(verifyCertificate(...args())).toEqual({ ok: false, why });
  });

  it('with the most voters fits into a gossip message', () => {
    const many = Array.from({ length: MAX_SIGNATURES + 4 }, (_, index) => key(index));
    const all = many.map(({ publicKey }) => ({ stakeKey: publicKey, weight: 1 }));
    const certificate = certify(
      many.map((one) => vote(one)),
      all,
      rules,
      1,
    )!;
    expect(certificate.signatures).toHaveLength(MAX_SIGNATURES);
    expect(encodeVotesMessage({ v: 1, kind: 'certificate', certificate }).length).toBeLessThan(MAX_VOTES_MESSAGE_BYTES);
  });
});

describe('a certificate of a voting set', () => {
  const set = votingSetOf(members)!;
  const good = certificateOf(
    [2, 0, 1].map((index) => setVote(keys[index]!, set)),
    set,
  )!;
  const verify = (certificate: SetCertificate, against = set) =>
    verifyCertificate(certificate, [], rules, { set: against });

  it('is valid after it was encoded and decoded, and contains the votes', () => {
    const back = decodeCertificate(encodeCertificate(good));
    expect(back).toEqual(good);
    expect(verify(good)).toEqual({ ok: true });
    expect(votesOf(good, set).map(({ vote }) => vote.voter)).toEqual(
      [0, 1, 2].map((index) => keys[index]!.publicKey).sort(),
    );
  });

  it.each<[string, () => ReturnType<typeof verify>, string]>([
    ['of another voting set', () => verify(good, votingSetOf(members.slice(1))), 'other-set'],
    [
      'with another voter in its bitmap',
      () => verify({ ...good, voters: Uint8Array.of(good.voters[0]! ^ 15) }),
      'wrong-bitmap',
    ],
    ['with voters beyond the set', () => verify({ ...good, voters: Uint8Array.of(0b01110000) }), 'wrong-bitmap'],
    ['with too few voters', () => verify(certificateOf([setVote(keys[0]!, set)], set)!), 'below-quorum'],
    ['for another version', () => verify({ ...good, version: versionCid(9) }), 'bad-signature'],
  ])('is not valid %s', (_what, check, why) => {
    expect(check()).toEqual({ ok: false, why });
  });
});

describe('a tally', () => {
  it('makes a certificate exactly when the quorum is reached, for any votes in any order', () => {
    const pool = keys.flatMap((voter, index) => [
      { index, version: 1, signed: vote(voter) },
      { index, version: 2, signed: vote(voter, { version: versionCid(2) }) },
      { index, version: 0, signed: { ...vote(voter), signature: vote(keys[(index + 1) % 6]!).signature } },
    ]);
    const weights = fc.array(fc.nat(5), { minLength: 4, maxLength: 4 });
    fc.assert(
      fc.property(
        fc.shuffledSubarray(pool),
        weights,
        fc.integer({ min: 0, max: 3 }),
        (heard, weight, minimumVoters) => {
          const weighted = members.map(({ stakeKey }, index) => ({ stakeKey, weight: weight[index]! }));
          const tally = new Tally();
          for (const { index, signed } of heard) if (index < 4) tally.add(signed, weight[index]);
          for (const version of [1, 2]) {
            const counted = heard.filter(
              (one) =>
                one.index < 4 &&
                one.version === version &&
                !heard.some((other) => other.index === one.index && other.version === 3 - version),
            );
            const sum = counted.reduce((total, one) => total + weight[one.index]!, 0);
            const total = weight.reduce((a, b) => a + b, 0);
            const enough = total > 0 && sum * 3 >= total * 2 && counted.length >= Math.max(1, minimumVoters);
            const certificate = certify(
              tally.votes(100, versionCid(version)),
              weighted,
              { quorum: '2/3', minimumVoters },
              1,
            );
            expect(certificate !== undefined).toBe(enough);
            if (certificate !== undefined)
              expect(verifyCertificate(certificate, weighted, { quorum: '2/3', minimumVoters })).toEqual({ ok: true });
          }
        },
      ),
      { numRuns: 40 },
    );
  });

  it('keeps a double vote as evidence and counts the voter for neither version', () => {
    const tally = new Tally();
    for (const signed of votes(0, 1, 2)) tally.add(signed, 1);
    expect(certify(tally.votes(100, versionCid(1)), members, rules, 1)).toBeDefined();
    expect(tally.add(vote(keys[0]!, { version: versionCid(2) }), 1)).toMatchObject({ kind: 'double-vote' });
    expect(tally.add(vote(keys[0]!, { version: versionCid(3) }), 1)).toEqual({ kind: 'known-double-voter' });
    expect(certify(tally.votes(100, versionCid(1)), members, rules, 1)).toBeUndefined();
  });

  it('distinguishes repeated votes and wrong signatures', () => {
    const tally = new Tally();
    const [mine] = votes(0);
    expect(tally.add(mine!, 1).kind).toBe('counted');
    expect(tally.add(mine!, 1).kind).toBe('repeated');
    expect(tally.add({ ...vote(keys[1]!), signature: mine!.signature }, 1).kind).toBe('bad-signature');
  });

  it('forgets pruned heights', () => {
    const tally = new Tally();
    for (const signed of votes(0, 1, 2)) tally.add(signed, 1);
    tally.prune(101);
    expect(tally.votes(100, versionCid(1))).toEqual([]);
  });
});
