import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { draftOf, type Facts, Ledger, type Sheet } from '../../../../src/market/settlement/index.ts';
import { findingsOf } from '../../../../src/network/audit/index.ts';
import { address, attested, chainOf, electorateOf, jobOf, KEYS, paysIn, rowOf, sheetOf } from './fixtures.ts';

const [A, B, , D] = KEYS;
const rules = { newest: 2, inForce: 2 };
const saw = (...periods: (readonly number[])[]) =>
  sheetOf({ rules, rows: periods.map((steps, at) => rowOf(at, steps)) });
/** The pay of each key, in steps at the first price. */
const paid = (facts: Facts): number[] => paysIn(draftOf(facts)).map((pay) => Math.round(Number(pay) / 1000));
const withJob = (changes: Parameters<typeof jobOf>[0]) => ({ chain: chainOf({ work: [jobOf(changes)] }) });

describe('credit', () => {
  it('is never raised, and lowered by an eighth at most, whatever under a third says and whoever is away', () => {
    const figure = fc.constantFrom(0, 1, 900, 1000, 1e9);
    const lie = fc.record({ claimed: figure, audited: figure, failed: figure, doubted: figure, stride: figure });
    const voter = fc.record({
      role: fc.constantFrom('honest', 'honest', 'honest', 'liar', 'away'),
      weight: fc.integer({ min: 1, max: 9 }),
      lies: fc.tuple(lie, lie),
    });
    const property = fc.property(fc.array(voter, { minLength: 4, maxLength: 9 }), (drawn) => {
      const voters = drawn.map((one, at) => ({ ...one, key: address(at + 1) }));
      const electorate = electorateOf(
        0,
        voters.map(({ weight }) => weight),
      );
      const without = (role: string) => voters.flatMap((one) => (one.role === role ? [] : [one.key]));
      fc.pre(electorate.isQuorum(without('liar')) && electorate.isQuorum(without('away')));
      fc.pre(!voters.some(({ key }) => electorate.hasHonest([key])));
      const steps = voters.map(({ role }) => (role === 'honest' ? 1000 : 0));
      const sheets = voters.flatMap(({ role, key, lies }) => {
        const tallies = voters.map((one) => ({ key: one.key, ...lies[one.role === 'liar' ? 0 : 1] }));
        const sheet = role === 'liar' ? sheetOf({ rows: [rowOf(0, [], { tallies })] }) : saw(steps);
        return role === 'away' ? [] : [[key, sheet] as const];
      });
      const chain = chainOf({ keys: voters.map(({ key }) => ({ key, limit: 9, wanted: 9, state: 'Active' })) });
      const { reports } = draftOf(attested(0, [], { chain, electorate, workers: voters, sheets: new Map(sheets) }));
      for (const [at, { key }] of voters.entries()) {
        const credit = Number(reports[0]?.pays.find((pay) => pay.key === key)?.amount ?? 0n) / 1000;
        expect(credit).toBeLessThanOrEqual(steps[at]!);
        expect(credit).toBeGreaterThanOrEqual((7 / 8) * steps[at]!);
      }
    });
    fc.assert(property, { numRuns: 100 });
  });

  it('stays if a liar is joined by an auditor that has missed the period', () => {
    const honest = saw([1000, 1000, 1000, 0]);
    const [, second] = paid(attested(0, [saw([1000, 0, 0, 0]), honest, honest, saw()]));
    expect(second).toBeGreaterThanOrEqual(875);
  });

  it('is not given for work that is shown to one auditor at a time', () => {
    const [shown, hidden] = [saw([1000, 1000, 1000, 1000]), saw([0, 1000, 1000, 1000])];
    expect(paid(attested(0, [shown, shown, hidden, hidden]))).toEqual([0, 1000, 1000, 1000]);
  });

  it('stays if a liar says that the other seats cannot reach each other', () => {
    const honest = saw([1000, 1000, 1000, 0]);
    const sheets = [honest, honest, { ...saw([0, 0, 1000, 0]), unexposed: [A, B] }];
    const joint = { workers: KEYS.map((key) => ({ key, owner: key })), electorate: electorateOf(0, [20, 20, 30, 30]) };
    expect(paid(attested(0, sheets, joint))[0]).toBeGreaterThanOrEqual(875);
  });
});

it('doubts of a minority change neither the pay nor the price while the others keep their pace', () => {
  const row = rowOf(0, [2625, 2625, 2625, 2625]);
  const honest = sheetOf({ rows: [row] });
  const lying = sheetOf({ rows: [{ ...row, tallies: row.tallies.map((one) => ({ ...one, doubted: 2625 })) }] });
  expect(draftOf(attested(0, [lying, honest, honest, honest]))).toEqual(draftOf(attested(0, honest)));
});

describe('a key that never rests', () => {
  it('gets only what others leave of their shares', () => {
    expect(paid(attested(0, saw([84_375, 2500, 2500, 1000])))).toEqual([4000, 2500, 2500, 1000]);
  });

  it('gets only its share of the rest of a budget', () => {
    expect(paid(attested(0, saw([84_375, 500, 500, 500]), withJob({ budget: '2000000' })))).toEqual([
      500, 500, 500, 500,
    ]);
  });

  it('gains nothing by splitting its deposit', () => {
    const electorate = electorateOf(0, [1, 1, 4, 4]);
    expect(paid(attested(0, saw([84_375, 84_375, 4000, 4000]), { electorate }))).toEqual([1000, 1000, 4000, 4000]);
  });

  it('does not lower the price', () => {
    expect(draftOf(attested(0, saw([84_375, 2625, 2625, 2625]))).reports[0]?.work).toEqual([4 * 2625]);
  });

  it('does not cost the bonds of others that rest', () => {
    expect(draftOf(attested(1, saw([100, 0, 0, 0], [100, 0, 0, 0]))).reports[0]?.abandoned).toEqual([]);
  });
});

describe('a key under notice', () => {
  const keys = chainOf().keys.map((one) => (one.key === D ? { ...one, state: 'Leaving' as const } : one));
  const snapshots = [{ period: 0, weights: KEYS.map((key) => ({ key, weight: 1 })) }];
  const sheet = saw(...[0, 1, 2].map(() => [100, 100, 100, 100]));
  const chain = chainOf({ keys, snapshots, work: [jobOf({ maxPrice: jobOf().price })] });
  const facts = attested(2, [sheet, sheet, sheet], { chain, electorate: electorateOf(2, [1, 1, 1]) });

  it('is paid only for periods at whose start it had weight', () => {
    expect(paid(facts)).toEqual([300, 300, 300, 100]);
  });

  it('keeps its bond while it works', () => {
    expect(draftOf(facts).reports[0]?.abandoned).toEqual([]);
  });
});

describe('the pay for gain', () => {
  /** The model of the first key arrives first, and brings most of the gain. */
  const sheets = (steps: readonly number[]): Sheet[] =>
    KEYS.map((author) => {
      const ledger = new Ledger();
      let loss = 1;
      for (const [at, key] of KEYS.entries()) {
        const entry = { job: 1, period: 0, key, pay: 'gain' } as const;
        const [before, count] = [loss, steps[at] ?? 0];
        loss -= key === A ? 0.5 : 0.01;
        if (key === author) ledger.addOwn(entry, count);
        else {
          ledger.addMerge(entry, { before, after: loss });
          ledger.addFindings(entry, findingsOf({ count, steps: 1, stride: 1, outcomes: [] }));
        }
      }
      return sheetOf({ rules, rows: ledger.rows(0, 0) });
    });
  const gain = withJob({ pay: 'gain' });

  it('is divided by audited steps, so passing on a model earns nothing', () => {
    expect(paid(attested(0, sheets([0, 400, 400, 200]), gain))).toEqual([0, 4000, 4000, 2000]);
  });

  it('is no more for a key that never rests', () => {
    expect(paid(attested(0, sheets([90_000, 400, 400, 400]), gain))).toEqual([2500, 2500, 2500, 2500]);
  });

  it('does not go to the first merge if steps are not audited', () => {
    expect(paid(attested(0, sheets([]), gain))).toEqual([2500, 2500, 2500, 2500]);
  });
});
