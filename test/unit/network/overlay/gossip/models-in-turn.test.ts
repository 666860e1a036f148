import { expect, it } from 'vitest';
import { ModelsInTurn, type Report, reportLimits, roundRobin } from '../../../../../src/network/overlay/index.ts';

const uids = (count: number) => Array.from({ length: count }, (_, n) => `uid-${n}`);
const report = (names: readonly string[], age = 1, charterSeq = 1): Report => ({
  ...{ v: 1, node: 'flock-0', at: 0, charterSeq, peers: 0, backend: 'none', disk: { usedBytes: 0, freeBytes: 0 } },
  ...{ reputation: [], held: [], problems: [] },
  models: names.map((uid) => ({ uid, age, loss: null, accuracy: null, divergence: null })),
});
const named = ({ models }: Report) => models.map(({ uid }) => uid);

it('names all models of a validator in few reports, in equal shares', () => {
  const choose = roundRobin<string>(reportLimits.models);
  const receiver = new ModelsInTurn(1_000);
  const all = uids(40);
  const sent = [1, 2, 3, 4, 5].map(() => choose(all));
  expect(sent.every((names) => names.length === reportLimits.models)).toBe(true);
  const reports = sent.map((names, at) => receiver.complete(report(names, at), at));
  expect(reports.map(({ models }) => models.length)).toEqual([16, 32, 40, 40, 40]);
  expect(named(reports[4] as Report)).toEqual(named(reports[2] as Report));
  expect(Math.min(...(reports[4] as Report).models.map(({ age }) => age))).toBe(2);
});

it('forgets models that a validator no longer has', () => {
  const receiver = new ModelsInTurn(1_000);
  const [first, second] = [uids(16), uids(32).slice(16)];
  receiver.complete(report(first), 0);
  expect(named(receiver.complete(report(second), 1_000))).toHaveLength(32);
  expect(named(receiver.complete(report(second), 1_001))).toEqual(second);
  expect(named(receiver.complete(report(['uid-3']), 1_002))).toEqual(['uid-3']);
});

it('records under which charter a model was reported', () => {
  const receiver = new ModelsInTurn(1_000);
  receiver.complete(report(uids(16), 5, 7), 0);
  const { models } = receiver.complete(report(uids(32).slice(16), 5, 8), 1);
  expect(models[0]?.underCharter).toBe(7);
  expect(models[16]?.underCharter).toBeUndefined();
});
