import { expect, it } from 'vitest';
import type { JobReport } from '../../../../src/market/chain/index.ts';
import { type Draft, draftOf } from '../../../../src/market/settlement/index.ts';
import { chainOf, factsOf, jobOf, KEYS, objection, rowOf, sheetOf, versionOf, word } from './fixtures.ts';

const [A, B, C, D] = KEYS;
const rows = [0, 1].map((period) => rowOf(period, [1000, 1000, 1000, 0]));
const sheet = sheetOf({ rows, convicted: [{ key: D, offence: 'ForgedAnswer' }], members: [{ key: D, limit: 0 }] });
const chain = chainOf({ keys: chainOf().keys.map((one) => ({ ...one, wanted: one.key === D ? 0 : 10 })) });
const earlier = [{ period: 0, accounts: draftOf(factsOf(0, sheet, { chain, versions: [versionOf(6)] })) }];
const facts = factsOf(1, sheet, { chain, earlier, versions: [versionOf(7)] });
const honest = draftOf(facts);
const report = honest.reports[0]!;

const reporting = (changes: Partial<JobReport>): Partial<Draft> => ({ reports: [{ ...report, ...changes }] });
const paying = (changes: Record<string, bigint>) =>
  reporting({
    pays: KEYS.map((key) => ({
      key,
      amount: (report.pays.find((pay) => pay.key === key)?.amount ?? 0n) + (changes[key] ?? 0n),
    })).filter(({ amount }) => amount !== 0n),
  });

it('a voter accepts an honest draft, and one whose amounts are close to its own', () => {
  expect(objection(honest, facts)).toBeUndefined();
  expect(objection({ ...honest, ...paying({ [A]: 10_000n, [B]: -10_000n }) }, facts)).toBeUndefined();
});

const ALWAYS: readonly [string, Partial<Draft>, RegExp][] = [
  ['pays more than was earned', paying({ [A]: 1000n }), /exceeds what the work has earned/],
  ['takes back earlier pay', paying({ [A]: 1_500_000n, [B]: -1_500_000n }), /takes pay away/],
  ['changes certified work', reporting({ work: [3001, 3000] }), /differs from the certified statement/],
  ['leaves out a job', { reports: [] }, /differs from the certified statement/],
  ['would have its pay refused', reporting({ pays: report.pays.toReversed() }), /not sorted/],
  ['reports a job twice', { reports: [report, report] }, /not sorted/],
  ['reports an unknown job', { reports: [report, { ...report, job: 2 }] }, /job 2 is not known/],
  ['lists a key without pay', reporting({ pays: [...report.pays, { key: D, amount: 0n }] }), /without pay/],
  ['is too large', reporting({ work: [...new Array(4100).fill(0), ...report.work] }), /not fit into a transaction/],
  ['removes a key', { members: [{ key: B, limit: 0 }] }, /does not give/],
  ['convicts an honest key', { verdicts: [{ ...honest.verdicts[0]!, key: B }] }, /no quorum has convicted/],
  ['punishes a key again', { verdicts: [{ ...honest.verdicts[0]!, evidence: word(1) }] }, /no quorum has convicted/],
  ['attests an unchecked version', { versions: [versionOf(100)] }, /not known as the best certified one/],
  ['attests two results', { versions: [versionOf(7), versionOf(6)] }, /two versions/],
];

it.each(ALWAYS)('a voter refuses a draft that %s, even if a quorum has approved it', (_, changes, why) => {
  expect(objection({ ...honest, ...changes }, facts)).toMatch(why);
  expect(objection({ ...honest, ...changes }, facts, true)).toMatch(why);
});

it.each<(typeof ALWAYS)[number]>([
  ['moves pay to its proposer', paying({ [A]: 50_000n, [B]: -25_000n, [C]: -25_000n }), /the new pay of/],
  ['pays a convicted key', paying({ [A]: -1n, [D]: 1n }), /the new pay of/],
  ['inflates the work', reporting({ work: [3000, 4000] }), /the work of period 1 is 3000/],
  ['burns the bond of a worker', reporting({ abandoned: [A, D] }), /has not abandoned/],
  ['spares a bond', reporting({ abandoned: [] }), /has abandoned/],
  ['ends a job early', reporting({ isDone: true }), /not reached its target/],
  ['spares a convicted key', { verdicts: [] }, /leaves out the verdict/],
  ['keeps a removed key', { members: [] }, /leaves out the limit/],
  ['has no result', { versions: [] }, /leaves out the result/],
])('a voter refuses a draft that %s', (_, changes, why) => {
  expect(objection({ ...honest, ...changes }, facts)).toMatch(why);
});

it('a voter refuses a report about a job that began after the period', () => {
  const later = { ...facts, chain: { ...chain, work: [jobOf(), jobOf({ id: 2, start: 2 })] } };
  const reports = [report, { job: 2, work: [], pays: [], abandoned: [A], isDone: true }];
  expect(objection(honest, later)).toBeUndefined();
  expect(objection({ ...honest, reports }, later, true)).toMatch(/job 2 has not begun/);
});

it('a draft that would be too large attests only the results of jobs', () => {
  const others = Array.from({ length: 460 }, (_, at) => ({ ...versionOf(at + 8, 0), model: word(at + 8) }));
  expect(draftOf({ ...facts, versions: [...facts.versions, ...others] })).toEqual(honest);
});

it('a voter still signs an approved draft if a job with a result in it has been closed since', () => {
  const closed = { ...facts, chain: { ...chain, work: [jobOf({ isClosed: true })] } };
  const draft = { ...honest, versions: [versionOf(100)] };
  expect(objection(draft, closed)).toMatch(/not known as the best certified one/);
  expect(objection(draft, closed, true)).toBeUndefined();
});
