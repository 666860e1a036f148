import fc from 'fast-check';
import { expect, test } from 'vitest';
import { MAX_ROWS } from '../../../../../../src/validator/learn/loops/common-rounds/rules/parts.ts';
import {
  limitShares,
  medianOf,
  sharesByRows,
  sum,
} from '../../../../../../src/validator/learn/loops/common-rounds/rules/shares.ts';

test.each([
  { rows: [9000, 1000], shares: [0.9, 0.1] },
  { rows: [10, 0], shares: [1, 0] },
  { rows: [0, 0], shares: [0.5, 0.5] },
  { rows: [10, 30, 0, undefined], shares: [1 / 6, 1 / 2, 0, 1 / 3] },
])('the rows $rows give the shares $shares', ({ rows, shares }) => {
  expect(sharesByRows(rows)).toEqual(shares);
});

test('what is above the limit goes to the others in proportion, which can bring them to the limit too', () => {
  expect(limitShares([0.8, 0.16, 0.03, 0.01], 0.4)).toEqual(
    [0.4, 0.4, 0.15, 0.05].map((one) => expect.closeTo(one, 12)),
  );
});

test('shares add up to 1, respect the limit, and stay 0 without rows', () => {
  const rows = fc.oneof(fc.nat(1000), fc.constantFrom(0, 1, MAX_ROWS, undefined));
  fc.assert(
    fc.property(fc.array(rows, { minLength: 1, maxLength: 64, size: 'medium' }), fc.nat(100), (all, percent) => {
      const wanted = sharesByRows(all);
      const shares = limitShares(wanted, percent / 100);
      expect(sum(shares)).toBeCloseTo(1, 9);
      expect(Math.max(...shares)).toBeLessThan(Math.max(percent / 100, 1 / wanted.filter(Boolean).length) + 1e-12);
      expect(shares.map(Math.sign)).toEqual(wanted.map(Math.sign));
    }),
    { numRuns: 1000 },
  );
});

test('it takes more than half of the shares to raise the median', () => {
  const medianWith = (share: number) =>
    medianOf(
      [{ share, value: 99 }, ...[1, 2, 3].map((value) => ({ share: (1 - share) / 3, value }))],
      ({ value }) => value,
    );
  expect([0.25, 0.5, 0.51].map(medianWith)).toEqual([2, 3, 99]);
});
