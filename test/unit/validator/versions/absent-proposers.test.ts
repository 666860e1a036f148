import { expect, it } from 'vitest';
import type { ModelReport } from '../../../../src/network/overlay/index.ts';
import { absentProposers, type Presence } from '../../../../src/validator/versions/absent-proposers.ts';

type Said = ReturnType<Presence['reportOf']>;

const training = (fields: Partial<ModelReport> = {}): NonNullable<Said> => ({
  shortensTurns: true,
  models: [{ uid: 'm', age: 10, loss: null, accuracy: null, divergence: null, ...fields }],
});

/** As seen by `a`, one of four voters of which three are a quorum. */
function absentWith(reports: Record<string, Said>, minimumVoters = 1): readonly string[] {
  const voters = ['a', 'b', 'c', 'd'].map((peerId) => ({ peerId, weight: 1 }));
  const all: Record<string, Said> = { b: training(), c: training(), d: training(), ...reports };
  const rules = { quorum: '2/3', minimumVoters };
  return [...absentProposers('m', { self: 'a', voters, rules, reportOf: (peer) => all[peer] })];
}

it.each<[string, Said]>([
  ['is silent', undefined],
  ['does not know the model', { models: [] }],
  ['has taken no step', training({ age: 0 })],
  ['reads its data', training({ loading: 'half of rows.csv' })],
])('counts a voter as absent if it %s', (_what, said) => {
  expect([absentWith({}), absentWith({ d: said })]).toEqual([[], ['d']]);
});

it('waits for all while a certificate needs one of the absent', () => {
  expect([absentWith({ c: undefined, d: undefined }), absentWith({ d: undefined }, 4)]).toEqual([[], []]);
});

it('waits for all while a certificate needs a validator that would wait', () => {
  expect(absentWith({ c: { models: training().models }, d: undefined })).toEqual([]);
});
