import { describe, expect, it } from 'vitest';
import { seeded } from '../../../../src/lib/base/index.ts';
import { creditOf, drawClaims, NO_TALLY, type Tally } from '../../../../src/network/audit/index.ts';

const equally = (...tallies: Tally[]) => creditOf(tallies.map((tally) => ({ ...tally, weight: 1 })));
const clean = { claimed: 1_000_000, audited: 3000, failed: 0, stride: 3000 };

describe('the credit', () => {
  it('is the claimed work less twice the share that has failed', () => {
    const tally = { claimed: 1000, audited: 100, failed: 10 };
    expect(equally(tally, tally, tally)).toEqual({ claimed: 1000, audited: 300, failed: 30, credited: 800 });
    expect(equally({ ...tally, failed: 60 }).credited).toBe(0);
  });

  it('is nothing without tallies, without a sample, and for work that only a friend has seen', () => {
    expect(creditOf([])).toEqual({ ...NO_TALLY, credited: 0 });
    expect(equally({ ...clean, audited: 0 }).credited).toBe(0);
    expect(equally(clean, NO_TALLY, NO_TALLY).credited).toBe(0);
  });

  it('does not combine the amount that one auditor was shown with the results of another', () => {
    const inflated = { ...clean, claimed: 10 * clean.claimed };
    expect(equally(clean, { ...inflated, failed: 2700 }, inflated).credited).toBeLessThanOrEqual(clean.claimed);
  });

  it('is lowered by only a few draws if a minority lies', () => {
    const lie = { claimed: 1e12, audited: 1e12, failed: 1e12, stride: 1e12 };
    expect(equally(clean, clean, lie).credited).toBe(clean.claimed - 4000);
  });

  it('is weighted by stake', () => {
    const failing = { ...clean, failed: clean.audited, weight: 1 };
    expect(creditOf([{ ...clean, weight: 98 }, failing, failing]).credited).toBeGreaterThan(0.99 * clean.claimed);
  });
});

it.each([1, 3, 12])('%i auditors together draw 1 %% of the claims of a known validator', (auditors) => {
  const random = seeded(1);
  let drawn = 0;
  for (let draw = 0; draw < 2000 * auditors; draw++)
    drawn += drawClaims({ count: 30, seen: 1000, auditors, isFirst: false, random }).indices.length;
  expect(drawn / (2000 * 30)).toBeCloseTo(0.01, 2.7);
});
