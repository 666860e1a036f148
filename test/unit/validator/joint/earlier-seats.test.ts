import { expect, it } from 'vitest';
import { ModelSpec } from '../../../../src/api/index.ts';
import { type Agreement, agreementDigest, votingSetOfAgreement } from '../../../../src/network/joint/index.ts';
import type { CharterModel } from '../../../../src/network/membership/index.ts';
import { type Certificate, certificateOf, voteDigest } from '../../../../src/network/trust/index.ts';
import { earlierSeatsOf } from '../../../../src/operator/agreements/earlier-voting.ts';
import { isOfEarlierSeats } from '../../../../src/validator/versions/earlier-seats.ts';
import { a, b, c, d, first, MODEL, next, ownersOf, type Party } from '../../network/joint/owners.ts';

const VERSION = `bafyrei${'a'.repeat(52)}`;
const ofTwo = first(a, b);
const ofThree = next(ofTwo, { owners: ownersOf([a, b, c]) });
const present = next(ofThree, { owners: ownersOf([b, c, d]) });

function certified(agreement: Agreement, age: number, ...signers: readonly Party[]): Certificate {
  const set = votingSetOfAgreement(agreement);
  const about = { network: agreementDigest(ofTwo), model: MODEL.uid, age, version: VERSION, set: set.digest };
  const votes = signers
    .flatMap(({ stakeKeys }) => stakeKeys)
    .map((key) => {
      const vote = { v: 2, ...about, voter: key.publicKey } as const;
      return { vote, signature: key.sign(voteDigest(vote)) };
    });
  return certificateOf(votes, set)!;
}

function isTaken(
  certificate: Certificate,
  latest?: Certificate,
  earlier = [ofTwo, ofThree],
  more: Partial<CharterModel> = {},
) {
  const seats = earlierSeatsOf(present, earlier).get(MODEL.uid)!;
  const model = {
    ...{ ...MODEL, spec: ModelSpec.parse(MODEL.spec), generation: 1, probeSeed: 0, ...more },
    voting: [{ from: 0, set: votingSetOfAgreement(present).digest }],
    earlierVoting: seats.map(({ entry }) => entry),
  };
  return isOfEarlierSeats(certificate, latest, model, (digest) => seats.find(({ set }) => set.digest === digest)?.set);
}

const last = certified(ofTwo, 1000, a, b);

it('takes what the seats of any earlier agreement have certified, also after an absence', () => {
  expect(isTaken(last)).toBe(true);
  expect(isTaken(last, certified(ofTwo, 500, a, b))).toBe(true);
  expect(isTaken(certified(ofThree, 1500, a, b, c), last)).toBe(true);
});

it('needs their signatures, their quorum, and the majority by their factors', () => {
  expect(isTaken({ ...last, age: 1500 })).toBe(false);
  expect(isTaken(certified(ofThree, 500, a, b))).toBe(false);
  const plain = first(a, b, c, d);
  const rated = { ...plain, owners: plain.owners.map((one, at) => ({ ...one, ...(at < 3 && { factor: 25 }) })) };
  expect([plain, rated].map((one) => isTaken(certified(one, 500, a, b, c), undefined, [one]))).toEqual([true, false]);
});

it('gives no say to seats whose agreement did not have the model', () => {
  expect(isTaken(last, undefined, [{ ...ofTwo, models: [] }, ofThree])).toBe(false);
});

it('gives them no say once later seats have certified a version', () => {
  expect(isTaken(last, certified(present, 500, b, c, d))).toBe(false);
  expect(isTaken(last, certified(ofThree, 500, a, b, c))).toBe(false);
});

it('replaces no version of the same or a higher age', () => {
  expect(isTaken(last, last)).toBe(false);
  expect(isTaken(last, undefined, undefined, { certified: { version: VERSION, age: 1500 } })).toBe(false);
});
