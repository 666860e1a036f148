import { describe, expect, it } from 'vitest';
import { check, responseSchema, signedText, signersText } from '../../../../src/client/pull/check-certificate.ts';
import type { Charter, CharterModel } from '../../../../src/network/membership/index.ts';
import {
  certificateOf,
  exactVotingSet,
  type MemberCertificate,
  showCertificate,
  voteDigest,
  votingSetOf,
} from '../../../../src/network/trust/index.ts';
import { setVote } from '../../network/trust/fixtures.ts';
import { certify, charterOf, member, peer, staker, version } from '../../validator/fixtures.ts';
import { digits } from '../../validator/flock.ts';

const built = version(2, 200);
const stakers = [0, 1, 2, 3].map((n) => staker(peer(n)));
const membersOf = (some: typeof stakers) =>
  some.map(({ member: { peerId, stakeKey, weight } }, n) => member(n, { peerId, stakeKey, weight }));
const model = digits();
const expected = (members: Charter['members'], change: { version?: string; now?: number } = {}) => ({
  charter: charterOf([], members),
  model,
  version: change.version,
  now: change.now ?? 1000,
});

describe('a certificate, held against the charter', () => {
  it('proves itself where two thirds of the votes signed, and says who did', () => {
    const outcome = check(certify(built, stakers.slice(0, 3)), expected(membersOf(stakers)));
    if ('refusal' in outcome) throw new Error(outcome.refusal);
    expect(outcome.signers.map(({ name, signed }) => [name, signed])).toEqual([
      ['flock-0', true],
      ['flock-1', true],
      ['flock-2', true],
      ['flock-3', false],
    ]);
    expect(signedText(outcome.signers, '2/3')).toBe('3 of 4 votes, 2/3 needed');
  });

  it('still does after one who signed has left, whose signature counts for nothing then', () => {
    const shown = certify(built, stakers);
    const stayed = membersOf(stakers).slice(0, 3);
    const outcome = check(shown, expected(stayed));
    expect('refusal' in outcome ? outcome : outcome.certificate.signatures).toHaveLength(3);
    const ended = membersOf(stakers).map((one, n) => (n === 3 ? { ...one, notAfter: 500 } : one));
    expect(check(shown, expected(ended))).toMatchObject({ signers: [{}, {}, {}] });
  });

  it('is good without enough who signed where the charter vouches for its version, and for no other one', () => {
    const shown = certify(built, stakers.slice(0, 3));
    const grown = expected(membersOf([...stakers.slice(2), ...[4, 5].map((n) => staker(peer(n)))]));
    const { version: cid, age } = shown;
    const vouched = (certified: CharterModel['certified']) => ({
      ...grown,
      model: { ...model, ...(certified && { certified }) },
    });
    expect(check(shown, vouched({ version: cid, age }))).toMatchObject({ isVouchedFor: true });
    expect(check(shown, vouched({ version: cid, age: age + 200 }))).toHaveProperty('refusal');
    expect(check(shown, vouched(undefined))).toHaveProperty('refusal');
  });

  it.each<[string, MemberCertificate, Parameters<typeof expected>, string]>([
    [
      'too few signed, as in a fleet that has grown since',
      certify(built, stakers.slice(0, 3)),
      [membersOf([...stakers, ...[4, 5].map((n) => staker(peer(n)))])],
      'validators with 3 of 6 votes signed it, 2/3 and at least 3 of them are needed',
    ],
    [
      'too few validators signed, whatever their weight',
      certify(built, [staker(peer(0), 100)]),
      [membersOf([staker(peer(0), 100)])],
      'at least 3 of them are needed',
    ],
    [
      'a stranger signed',
      certify(
        built,
        [0, 1, 2].map((n) => staker(peer(n))),
      ),
      [membersOf(stakers)],
      '0 of 4 votes',
    ],
    [
      'a signature is forged',
      { ...certify(built, stakers), age: 400 },
      [membersOf(stakers)],
      'its signatures are invalid (bad-signature)',
    ],
    [
      'one signature is there twice',
      (({ signatures, ...rest }) => ({ ...rest, signatures: [...signatures, signatures[0]!] }))(
        certify(built, stakers),
      ),
      [membersOf(stakers)],
      'invalid (repeated-voter)',
    ],
    [
      'it is for another model',
      { ...certify(built, stakers), model: 'other' },
      [membersOf(stakers)],
      'it is for another model',
    ],
    [
      'it is for another network',
      { ...certify(built, stakers), network: 'test/other' },
      [membersOf(stakers)],
      'it is for another model',
    ],
    [
      'another version was asked for',
      certify(built, stakers),
      [membersOf(stakers), { version: version(2, 100).cid.toString() }],
      'it is for another version',
    ],
  ])('proves nothing where %s', (_what, shown, against, why) => {
    const outcome = check(shown, expected(...against));
    expect('refusal' in outcome && outcome.refusal).toContain(why);
  });

  it('counts validators only: who observes or uses has no vote', () => {
    const members = membersOf(stakers).map((one, n) => (n > 1 ? { ...one, role: 'observer' as const } : one));
    expect(check(certify(built, stakers), expected(members))).toMatchObject({
      refusal: expect.stringContaining('2 of 2 votes'),
    });
  });
});

describe('what a validator answers', () => {
  const { signatures, ...rest } = certify(built, stakers);
  const answer = {
    certificate: {
      ...rest,
      signatures: signatures.map(({ voter, signature }) => ({
        voter,
        signature: Buffer.from(signature).toString('hex'),
      })),
    },
    input: { columns: 64, scaling: { factor: 0.5 } },
    holders: [{ name: 'flock-0', chunks: 2, ranges: [[0, 2]] }],
  };

  it('is read, signatures and all', () => {
    const { certificate, input } = responseSchema.parse(JSON.parse(JSON.stringify(answer)));
    expect(certificate).toEqual({ ...rest, signatures });
    expect(input).toEqual(answer.input);
  });

  it.each([
    [
      'a signature of another length',
      { certificate: { ...answer.certificate, signatures: [{ voter: 'x', signature: 'ab' }] } },
    ],
    ['a version that is no CID', { certificate: { ...answer.certificate, version: 'newest' } }],
    ['more than a certificate has', { certificate: { ...answer.certificate, more: 1 } }],
    ['a name that moves the cursor', { holders: [{ name: '\u001b[2J', chunks: 1 }] }],
    ['negative chunks', { holders: [{ name: 'a', chunks: -1 }] }],
    ['no columns', { input: { columns: 0, scaling: { factor: 1 } } }],
    ['no finite factor', { input: { columns: 1, scaling: { factor: null } } }],
  ])('is not taken with %s', (_what, change) => {
    expect(responseSchema.safeParse({ ...answer, ...change }).success).toBe(false);
  });
});

describe('a certificate of a voting set', () => {
  const set = votingSetOf(stakers.map((one) => one.member))!;
  const { network, model: uid, age } = built.manifest;
  const votes = stakers.slice(0, 3).map(({ key }) => {
    const vote = { v: 2, network, model: uid, age, version: built.cid.toString(), set: set.digest } as const;
    const signed = { ...vote, voter: key.publicKey };
    return { vote: signed, signature: key.sign(voteDigest(signed)) };
  });
  const answer = {
    certificate: showCertificate(certificateOf(votes, set)!, set),
    votingSet: { digest: set.digest, voters: set.voters },
    holders: [],
  };
  const named = { ...model, voting: [{ from: 0, set: set.digest }] };
  const checkAnswer = (change: object, against: CharterModel) => {
    const { certificate, ...said } = responseSchema.parse(JSON.parse(JSON.stringify({ ...answer, ...change })));
    // Nobody of the voters is a member any more, except the first.
    return check(
      certificate,
      { ...expected(membersOf(stakers.slice(0, 1))), model: against },
      'votingSet' in said ? said.votingSet : undefined,
    );
  };

  it('proves itself where the charter names the set, whoever is a member now', () => {
    const outcome = checkAnswer({}, named);
    if ('refusal' in outcome) throw new Error(outcome.refusal);
    expect(signedText(outcome.signers, '2/3')).toBe('3 of 4 votes, 2/3 needed');
    expect(outcome.signers.map(({ name }) => name).sort()[0]).toBe('a validator that has left');
  });

  it('proves nothing where the charter names another set, or none', () => {
    const refusal = expect.stringContaining('does not name its voting set');
    expect(checkAnswer({}, { ...model, voting: [{ from: 0, set: '0'.repeat(64) }] })).toEqual({ refusal });
    expect(checkAnswer({}, model)).toEqual({ refusal });
  });

  it('is taken with a set in which release 0.2.0 left a validator a third of the weight', () => {
    const old = exactVotingSet(set.voters.map((one, index) => ({ ...one, weight: index < 2 ? 2 : 1 })))!;
    const signed = stakers.map(({ key }) =>
      setVote(key, old, { network, model: uid, age, version: built.cid.toString() }),
    );
    const certificate = showCertificate(certificateOf(signed, old)!, old);
    const outcome = checkAnswer(
      { certificate, votingSet: { digest: old.digest, voters: old.voters } },
      { ...model, voting: [{ from: 0, set: old.digest }] },
    );
    expect(outcome).not.toHaveProperty('refusal');
  });

  it('is not taken with other weights than those of the set', () => {
    const voters = set.voters.map((one, index) => ({ ...one, weight: index < 2 ? 2 : 1 }));
    expect(() => checkAnswer({ votingSet: { digest: set.digest, voters } }, named)).toThrow('does not fit');
  });
});

it.each([
  [['flock-0', 'flock-1'], false, 'flock-0, flock-1'],
  [['a validator that has left', 'a validator that has left'], true, '2 validators that have left'],
  [['flock-0', 'a validator that has left'], false, 'flock-0 and a validator that has left'],
  [['a', 'b', 'c', 'd', 'e'], true, '5 validators and validators that have left'],
])('names or counts the signers %j', (signedBy, isVouchedFor, text) => {
  expect(signersText(signedBy, isVouchedFor)).toBe(text);
});
