import { describe, expect, it } from 'vitest';
import {
  type Charter,
  factorsOfHeight,
  generateIdentity,
  type Member,
  openCharter,
  signCharter,
} from '../../../../src/network/membership/index.ts';
import type { FullReport } from '../../../../src/network/overlay/index.ts';
import { ReputationBook, votingSetOf } from '../../../../src/network/trust/index.ts';
import { CharteredPeers } from '../../../../src/operator/network/chartered-peers.ts';
import { type FactorWorld, factorOfScore, withFactors } from '../../../../src/operator/network/factors.ts';
import { voteStatus } from '../../../../src/operator/node/stake-status.ts';
import { CertifiedVersions } from '../../../../src/operator/reports/certified-versions.ts';
import { reportOf } from '../cluster.ts';
import { keys, model } from './voting-fleet.ts';

const HOUR = 3600;
const identities = await Promise.all([0, 1, 2, 3, 4].map(() => generateIdentity()));
const members = [0, 1, 2, 3].map(
  (index): Member => ({
    ...{ peerId: identities[index]!.peerId, name: `${index}`, stakeKey: keys[index]!, weight: 10 },
    ...{ role: 'validator', notAfter: 0, addresses: [] },
  }),
);
const plain: Charter = { network: 'garden/default', seq: 1, issuedAt: 0, members, models: [model], placements: [] };
const BAD = [0.05, 0.05, 0.05, 0.9];

const reportAt = (age: number, more: object = {}): FullReport => ({
  ...reportOf('', 0),
  countsFactors: true,
  models: [{ uid: model.uid, age, loss: null, accuracy: null, divergence: null, ...more }],
});

const plan = (
  recorded: Charter,
  hours: number,
  scores: readonly number[],
  change: Partial<FactorWorld> = {},
  next = plain,
) =>
  withFactors(next, {
    recorded,
    nowSeconds: hours * HOUR,
    scoreOf: ({ name }) => scores[Number(name)],
    reportOf: () => reportAt(1050),
    isListening: true,
    areFixed: false,
    ...change,
  });

const factorsOf = (charter: Charter) => charter.members.map(({ factor = 100 }) => factor);
const fallen = [1, 2, 3, 4].reduce((recorded, hour) => plan(recorded, hour, BAD), plain);

describe('the factors of a charter', () => {
  it('are twice the score, from a quarter to 1', () => {
    expect([0, 0.12, 0.2, 0.31, 0.49, 0.5, 1].map(factorOfScore)).toEqual([25, 25, 40, 60, 100, 100, 100]);
  });

  it('add nothing while all are rated well or not at all', () => {
    expect(plan(plain, 1, [0.5, 0.9])).toStrictEqual(plain);
  });

  it('change once an hour, fall in steps, and rise at once', () => {
    let charter = plain;
    const seen = [1, 1.9, 2, 3, 4, 5].map((hour) => {
      charter = plan(charter, hour, BAD);
      return factorsOf(charter)[0];
    });
    expect(seen).toEqual([80, 80, 60, 40, 25, 25]);
    expect(factorsOf(plan(charter, 6, [0.9, 0.05]))).toEqual([100, 25, 25, 100]);
  });

  it('leave no trace an hour after all have recovered', () => {
    expect(plan(plan(fallen, 5, [1, 1, 1]), 6, [1, 1, 1])).toStrictEqual(plain);
  });

  it('stay above a half for a validator that never answers in time', () => {
    const book = new ReputationBook({ now: () => 0 });
    for (let request = 0; request < 1_000; request++) book.interaction('slow', 'timeout');
    expect(factorOfScore(book.of('slow').score)).toBe(75);
  });

  it('survive a restart of the operator, which then knows no ratings', async () => {
    const { key, peerId: authority } = identities[4]!;
    const read = await openCharter(await signCharter(fallen, key), { authority, network: plain.network });
    expect(plan(read, 4.5, [1, 1, 1])).toEqual(fallen);
    expect(plan(read, 9, [1, 1, 1], { isListening: false })).toEqual(fallen);
    expect(factorsOf(plan(read, 9, [], { reportOf: () => undefined }))).toEqual([25, 25, 25, 100]);
    const tooLow = { ...plain, members: [{ ...members[0]!, factor: 24 }] };
    await expect(signCharter(tooLow, key)).rejects.toThrow('factor');
  });

  it('are 1 at once if older releases have half of the weighted stake, but not if badly rated ones pose as such', () => {
    const withOld = (...old: readonly number[]) =>
      plan(fallen, 4.1, BAD, {
        reportOf: (key) => (old.includes(keys.indexOf(key)) ? (reportOf('', 0) as FullReport) : reportAt(0)),
      });
    expect(factorsOf(withOld(3))).toEqual([100, 100, 100, 100]);
    expect(factorsOf(withOld(0, 1, 2))).toEqual([25, 25, 25, 100]);
  });

  it('follow the agreement in a joint network, at once and whatever the ratings are', () => {
    expect(plan(plain, 1, BAD, { areFixed: true })).toStrictEqual(plain);
    const agreed = { ...plain, members: members.with(3, { ...members[3]!, factor: 30 }) };
    expect(factorsOf(plan(fallen, 4.1, BAD, { areFixed: true }, agreed))).toEqual([100, 100, 100, 30]);
  });
});

describe('the factors of a height', () => {
  const at = (charter: Charter, height: number, age = 0) =>
    factorsOfHeight(charter, { ...charter.models[0], certified: { version: '', age } }, height).map((one) =>
      one.get(keys[0]!),
    );

  it('are the earlier and the new ones up to the height after the next, and then only the new ones', () => {
    expect([1100, 1200].map((height) => at(fallen, height))).toEqual([[40, 25], [25]]);
  });

  it('are never older than an hour, even if most of the stake lies about its age', () => {
    const lied = plan(plain, 1, [0.4], { reportOf: () => reportAt(1e9) });
    expect(at(lied, 5000)).toEqual([undefined, 80]);
    expect(at(plan(lied, 2, [0.4]), 5000)).toEqual([80]);
  });

  it('are none up to the certified version, so that its certificate stays valid', () => {
    expect([1300, 1400].map((height) => at(fallen, height, 1300))).toEqual([[], [25]]);
  });
});

it('believes that a version is certified only if those that say so have the majority', () => {
  const certified = { cid: 'v', age: 2000, chunks: 1, bytes: 1, at: 0, voters: 3 };
  const newest = (charter: Charter) =>
    new CertifiedVersions().newest(model.uid, charter, new Map(), (peerId) =>
      peerId === members[3]!.peerId ? undefined : { report: reportAt(2000, { certified }), at: 0 },
    );
  expect([plain, fallen].map((charter) => newest(charter)?.age)).toEqual([2000, undefined]);
});

it('shows the stake in the voting set times the factor, and says whose vote has changed', () => {
  const set = votingSetOf(members.slice(1))!;
  const peers = new CharteredPeers();
  peers.replace('n', plain, new Map());
  const charter = { ...fallen, models: [{ ...model, voting: [{ from: 0, set: set.digest }] }] };
  expect(peers.replace('n', charter, new Map([[set.digest, set]])).size).toBe(3);
  const shown = members.map(({ peerId }) => voteStatus({ node: {} as never, vote: peers.voteOf('n', peerId) }));
  expect(shown.map(({ factor, votingWeight }) => `${factor} ${votingWeight}`)).toEqual([
    '0.25 0',
    '0.25 2.5',
    '0.25 2.5',
    '1 10',
  ]);
});
