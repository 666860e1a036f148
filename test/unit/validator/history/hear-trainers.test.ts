import { describe, expect, it } from 'vitest';
import { type ModelReport, reportLimits } from '../../../../src/network/overlay/index.ts';
import { type HearingOptions, hearTrainers } from '../../../../src/validator/history/hear-trainers.ts';

const MODEL = { uid: 'model', generation: 2 };
const about = (more: Partial<ModelReport> = {}): ModelReport => ({
  ...MODEL,
  ...{ age: 0, loss: null, accuracy: null, divergence: null },
  ...more,
});

/** What trainer a hears of b and c. */
const heard = (reports: Record<string, readonly ModelReport[]>, more: Partial<HearingOptions> = {}) =>
  hearTrainers(MODEL, {
    self: 'a',
    trainers: ['a', 'b', 'c'].map((peerId) => ({ peerId, weight: 1 })),
    isJoint: false,
    hasOwnData: true,
    isConvicted: () => false,
    reportOf: (peer) => reports[peer] && { models: reports[peer] },
    listenedMs: 0,
    ...more,
  });

it('a seat counts as much as each other trainer of its owner', () => {
  const trainers = [1000, 0, 0].map((weight, index) => ({ peerId: 'abc'[index]!, weight }));
  expect(heard({}, { trainers, isJoint: true })).toMatchObject({ ownWeight: 1n, totalWeight: 3n });
});

it('a convicted trainer has no say, and nobody waits for it', () => {
  const reports = { b: [about()], c: [about({ approves: 200, ownDataAge: 150 })] };
  expect(heard(reports, { isConvicted: (peer) => peer === 'c' })).toMatchObject({
    opinions: [{ weight: 1 }],
    otherOwnDataAges: [],
    totalWeight: 2n,
    isListening: false,
  });
});

it('a report about another generation tells of new own data, but is no opinion', () => {
  const reports = { b: [about({ generation: 3, ownDataAge: 150 })] };
  expect(heard(reports)).toMatchObject({ opinions: [], otherOwnDataAges: [150] });
});

it('a trainer cannot begin a run by claiming new own data for a model with shared data', () => {
  expect(heard({ b: [about({ ownDataAge: 150 })] }, { hasOwnData: false }).otherOwnDataAges).toEqual([]);
});

describe('a validator listens', () => {
  it('until most of the others have reported on the present spec, or for ten seconds', () => {
    const partly = { b: [about()], c: [about({ generation: 1 })] };
    const all = [heard(partly), heard(partly, { listenedMs: 10_000 }), heard({ b: [about()], c: [about()] })];
    expect(all.map(({ isListening }) => isListening)).toEqual([true, false, false]);
  });

  it('for longer while reports name other models in turn', () => {
    const full = Array.from({ length: reportLimits.models }, (_, index) => about({ uid: `other-${index}` }));
    const listensAfter = (listenedMs: number) => heard({ b: full, c: full }, { listenedMs }).isListening;
    expect([listensAfter(60_000), listensAfter(120_000)]).toEqual([true, false]);
  });
});
