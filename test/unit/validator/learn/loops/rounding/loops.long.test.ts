import fc from 'fast-check';
import { expect, it } from 'vitest';
import { LOOPS } from './loops.ts';

/** Evenly spread over the orders of magnitude. */
const powerOfTen = (min: number, max: number): fc.Arbitrary<number> =>
  fc.noBias(fc.integer({ min: 10 * min, max: 10 * max })).map((tenths) => 10 ** (tenths / 10));

const bowls = fc.record({
  seed: fc.nat(),
  rate: powerOfTen(-5, -1),
  scales: fc.array(powerOfTen(-6, 9), { minLength: 3, maxLength: 3 }),
  outlier: fc.oneof(fc.constant(1), powerOfTen(0, 2), powerOfTen(2, 9)),
});

it.each(Object.entries(LOOPS))('%s: 8 bits learn as much as 32, at all rates and scales', async (_, loop) => {
  const property = fc.asyncProperty(bowls, async (bowl) => {
    const [exact, rounded] = [await loop(bowl, 32), await loop(bowl, 8)];
    // A run that moves weights by less than one step in all is a matter of chance, but only for half a percent of the loss.
    const chance = Math.min(exact / 2, 0.005);
    expect(Math.abs(rounded - exact)).toBeLessThan(0.05 * exact + chance);
  });
  await fc.assert(property, { seed: 20_270, numRuns: 25, endOnFailure: true });
});
