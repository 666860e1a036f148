import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseQuantity } from '../../../../src/lib/base/index.ts';
import { canonicalQuantity, compareQuantities } from '../../../../src/lib/base/quantity.ts';

describe('a quantity is formatted as by the API server', () => {
  it.each([
    ['1000m', '1'],
    ['0.5', '500m'],
    [2, '2'],
    ['1024Mi', '1Gi'],
    ['2.5Gi', '2560Mi'],
    ['1500', '1500'],
    ['1000', '1k'],
    ['1e3', '1e3'],
    ['1E6', '1e6'],
    ['0.5Ki', '512'],
    ['100Ki', '100Ki'],
    ['1.5Ki', '1536'],
    ['0', '0'],
    ['-1', '-1'],
    ['0.0000000001', '1n'],
    ['9999999Ei', '9223372036854775807'],
  ])('%s: %s', (given, written) => expect(canonicalQuantity(given)).toBe(written));
  it.each(['', 'x', '1 Gi', '1GB', '.', '1e3m'])('and "%s" is invalid', (text) =>
    expect(canonicalQuantity(text)).toBeUndefined(),
  );
});

it('a quantity keeps its value', () => {
  const unit = fc.constantFrom('', 'm', 'k', 'M', 'Ki', 'Mi', 'e2');
  fc.assert(
    fc.property(fc.nat(100_000), unit, (amount, suffix) => {
      const [given, written] = [`${amount}${suffix}`, canonicalQuantity(`${amount}${suffix}`) ?? ''];
      expect(parseQuantity(written)).toBeCloseTo(parseQuantity(given), 6);
      expect(canonicalQuantity(written)).toBe(written);
      expect(compareQuantities(given, written)).toBe(0);
    }),
    { seed: 17, numRuns: 200 },
  );
});
