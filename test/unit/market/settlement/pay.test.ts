import { describe, expect, it } from 'vitest';
import { draftOf, type Facts } from '../../../../src/market/settlement/index.ts';
import { sheetSchema } from '../../../../src/market/settlement/sheet.ts';
import { factsOf, KEYS, paysIn, rowOf, sheetOf, versionOf } from './fixtures.ts';

const withResult = { versions: [versionOf(1)] };
const worked = (steps: readonly number[]) => sheetOf({ rows: [rowOf(0, steps)] });

/** The pay of each key, in percent of what the 10,000 wanted steps of a period cost. */
const percents = (facts: Facts): number[] => paysIn(draftOf(facts)).map((pay) => Number(pay) / 100_000);

describe('a liar with a quarter of the weight takes at most an eighth of the pay of others', () => {
  // The first key lies. The fourth has done no work.
  const row = rowOf(0, [3125, 3125, 3125, 0]);
  const honest = sheetOf({ rows: [row] });
  const lying = (changes: object) =>
    sheetSchema.parse(sheetOf({ rows: [{ ...row, tallies: row.tallies.map((one) => ({ ...one, ...changes })) }] }));

  it.each([
    ['with all sheets', [lying({ doubted: 3125 }), honest, honest, honest]],
    ['if a sheet is missing, and it doubts their work', [lying({ doubted: 3125 }), honest, honest]],
    ['if a sheet is missing, and it reports no work', [lying({ claimed: 0, audited: 0 }), honest, honest]],
  ])('%s', (_, sheets) => {
    const pays = percents(factsOf(0, sheets, withResult));
    expect(Math.min(...pays.slice(1, 3)), pays.join(' ')).toBeGreaterThanOrEqual((7 / 8) * pays[0]!);
  });
});

describe('pay', () => {
  it('is equal for keys that rest after 1.25 times their share', () => {
    expect(percents(factsOf(0, worked(KEYS.map(() => 3125)), withResult))).toEqual([25, 25, 25, 25]);
  });

  it('is at most 1.25 times its share for a key that never rests', () => {
    const [restless] = percents(factsOf(0, worked([84_375, 3125, 3125, 3125]), withResult));
    expect(restless).toBeLessThanOrEqual(31.25);
  });

  it('is not assigned while the job has no result', () => {
    expect(percents(factsOf(0, worked([2500, 2500, 2500, 2500])))).toEqual([0, 0, 0, 0]);
  });
});
