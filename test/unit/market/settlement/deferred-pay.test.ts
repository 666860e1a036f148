import { expect, it } from 'vitest';
import {
  awaitsResult,
  draftOf,
  endOf,
  type Facts,
  needsOldRows,
  turnAt,
} from '../../../../src/market/settlement/index.ts';
import { attested, chainOf, factsOf, jobOf, objection, paysIn, rowOf, settled, sheetOf } from './fixtures.ts';

const sheet = sheetOf({ rows: [rowOf(0, [5000, 5000, 0, 0]), rowOf(1, [0, 5000, 5000, 0])] });
const first = draftOf(factsOf(0, sheet));
const after = { chain: settled(chainOf(), 0, first), earlier: [{ period: 0, accounts: first }] };
const DUE = [5_000_000n, 10_000_000n, 5_000_000n, 0n];

it('work before the first result is paid with it, to those who did it, and once', () => {
  expect(first.reports).toMatchObject([{ work: [10_000], pays: [] }]);
  const second = draftOf(attested(1, sheet, after));
  expect(paysIn(second)).toEqual(DUE);
  const earlier = [...after.earlier, { period: 1, accounts: second }];
  for (const chain of [chainOf(), after.chain, settled(after.chain, 1, second)])
    expect(paysIn(draftOf(factsOf(2, sheet, { chain, earlier })))).toEqual(DUE);
});

it('a voter accepts that pay although its charter lags, or it does not offer the result yet', () => {
  const draft = draftOf(attested(1, sheet, after));
  expect(objection(draft, factsOf(1, sheet, { earlier: after.earlier }))).toBeUndefined();
});

it('a voter refuses pay without a result, and a result without the pay', () => {
  const draft = draftOf(attested(1, sheet, after));
  const facts = factsOf(1, sheet, after);
  expect(objection({ ...draft, versions: [] }, facts)).toMatch(/the new pay of \w+ is 0/);
  expect(objection({ ...draft, reports: draftOf(facts).reports }, facts)).toMatch(/not 0/);
});

it('a result that comes long after the work still brings its pay', () => {
  const chain = { ...after.chain, nextPeriod: 20 };
  expect(paysIn(draftOf(attested(20, sheetOf({ rows: sheet.rows.slice(0, 1) }), { chain })))).toEqual([
    5_000_000n,
    5_000_000n,
    0n,
    0n,
  ]);
});

it('sheets keep the rows of settled periods until they are paid, also across a rollback', () => {
  const needs = ([1, 2] as const).map((rules) => {
    const chain = settled(after.chain, 1, draftOf(attested(1, sheet, { ...after, rules })));
    return needsOldRows(chain, chain.work[0]!);
  });
  expect(needs).toEqual([true, false]);
});

it('voters wait for the first result of a job that has work, but not for ever', () => {
  const chain = chainOf({ periodSeconds: 600, work: [jobOf({ end: 1 })] });
  const waits = (facts: Facts, seconds: number) =>
    awaitsResult(facts, draftOf(facts), turnAt(chain, 0, endOf(chain, 0) + seconds * 1000));
  expect([0, 200, 300].map((seconds) => waits(factsOf(0, sheet, { chain }), seconds))).toEqual([true, true, false]);
  expect(waits(attested(0, sheet, { chain }), 0)).toBe(false);
  expect(waits(factsOf(0, sheetOf(), { chain }), 0)).toBe(false);
});
