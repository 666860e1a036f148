import { expect, it } from 'vitest';
import { draftOf, isNeeded, type Sheet, triesForgers } from '../../../../src/market/settlement/index.ts';
import { address, chainOf, factsOf, KEYS, objection, sheetOf } from './fixtures.ts';

const FORGER = address(77);
const rules = { newest: 2, inForce: 2 };
const [yes, no, old] = [sheetOf({ rules, forgers: [FORGER] }), sheetOf({ rules }), sheetOf()];
const judged = (sheets: Sheet | Sheet[], period = 1) => draftOf(factsOf(period, sheets)).verdicts.map(({ key }) => key);

it('a verdict on a worker needs a quorum, in which each voter counts once', () => {
  expect(judged([yes, yes, yes, no])).toEqual([FORGER]);
  expect(judged([yes, { ...yes, forgers: [FORGER, FORGER] }, no, no])).toEqual([]);
});

it('it is worth a statement of its own', () => {
  const facts = factsOf(1, yes, { chain: chainOf({ work: [] }) });
  expect([true, false].map((withForgers) => isNeeded(facts, draftOf(facts, withForgers)))).toEqual([true, false]);
  expect(objection(draftOf(facts), facts)).toBeUndefined();
});

it('a voter that lacks a sheet for it objects, until a quorum has approved it', () => {
  const [draft, facts] = [draftOf(factsOf(1, yes)), factsOf(1, [yes, yes, no])];
  expect(objection(draft, facts)).toContain('no quorum has convicted');
  expect(objection(draft, facts, true)).toBeUndefined();
});

it('later turns go without it, and nobody objects', () => {
  const facts = factsOf(1, yes);
  const draft = draftOf(facts, triesForgers(3));
  expect([draft.verdicts, objection(draft, facts)]).toEqual([[], undefined]);
});

it('a validator cannot be convicted as a worker', () => {
  expect(judged({ ...yes, forgers: KEYS })).toEqual([]);
});

it('beside release 0.3.0, every other statement goes without it', () => {
  expect([1, 2].map((period) => judged([yes, yes, yes, old], period))).toEqual([[], [FORGER]]);
});
