import { expect, it } from 'vitest';
import { verifyCertificate, votingSetOf } from '../../../../../src/network/trust/index.ts';
import { key } from '../fixtures.ts';
import { Fleet, MODEL, RULES } from './fleet.ts';

it('a certificate never mixes votes from before and after the network got another name', async () => {
  const set = votingSetOf([0, 1, 2, 3].map((index) => ({ stakeKey: key(index).publicKey, weight: 1 })))!;
  // Two vote under the first name. The others have accepted the proposal, but their signers answer only later.
  const fleet: Fleet = new Fleet({
    change: (index, { sign }) => ({
      votingSet: () => ({ kind: 'set', digest: set.digest, set }),
      sign: (vote) => (index >= 2 && vote.network === 'testnet' ? Promise.reject(new Error('not yet')) : sign(vote)),
    }),
  });
  fleet.advance(100);
  await fleet.seconds(1);
  fleet.network = 'renamed';
  await fleet.seconds(2);
  fleet.advance(200);
  await fleet.seconds(60);
  const certificates = fleet.validators.flatMap(({ certified }) => certified);
  expect(certificates.filter((one) => !verifyCertificate(one, fleet.members, RULES, { set }).ok)).toEqual([]);
  expect(fleet.validators[0]!.certifier.latest(MODEL)).toMatchObject({ network: 'renamed', age: 200 });
});

it('a certificate under an earlier name counts only where the validator says so', async () => {
  const before = new Fleet();
  before.advance(100);
  await before.seconds(1);
  const certificate = before.validators[0]!.certifier.latest(MODEL)!;
  const after = new Fleet({ change: (index) => ({ isFromBefore: () => index === 0 }) });
  after.network = 'renamed';
  expect(after.validators.slice(0, 2).map(({ certifier }) => certifier.accept(certificate))).toEqual([
    'taken',
    'ignored',
  ]);
});
