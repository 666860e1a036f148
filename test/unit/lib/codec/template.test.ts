import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { encode, Hole, Template } from '../../../../src/lib/codec/index.ts';

const template = new Template({ v: 1, age: new Hole('number'), data: new Hole(3), name: 'x' });
const encoded = (age: number, data = new Uint8Array(3)): Uint8Array => encode({ v: 1, age, data, name: 'x' });
const LIMITS = [24, 2 ** 8, 2 ** 16, 2 ** 32, 2 ** 53].flatMap((limit) => [limit - 1, limit]);

describe('a template', () => {
  it('writes and reads the bytes of `encode`, for numbers of every size', () => {
    const number = fc.oneof(fc.maxSafeNat(), fc.double({ min: 0, noNaN: true, noDefaultInfinity: true }));
    fc.assert(
      fc.property(number, (age) => {
        const { bytes, offsets } = template.write([age])!;
        bytes.set([7, 8, 9], offsets[0]);
        expect(bytes).toEqual(encoded(age, Uint8Array.of(7, 8, 9)));
        expect(template.match(bytes)).toEqual({ numbers: [age], offsets });
      }),
      { seed: 1, examples: [0, 0.5, ...LIMITS].map((age) => [age]) },
    );
  });

  it.each([-1, Number.NaN, Number.POSITIVE_INFINITY])('does not write %d', (age) => {
    expect(template.write([age])).toBeUndefined();
  });

  it.each([
    ['in more bytes than it needs', '1805'],
    ['that is whole, as a float', 'fb4014000000000000'],
    ['below 0', 'fbbfe0000000000000'],
    ['that is NaN', 'fb7ff8000000000000'],
    ['beyond the safe integers', '1b0020000000000001'],
  ])('does not match a number %s', (_, hex) => {
    const other = Buffer.from(encoded(5)).toString('hex').replace('61676505', `616765${hex}`);
    expect(template.match(Buffer.from(other, 'hex'))).toBeUndefined();
  });

  it('matches neither the beginning of its bytes, nor more', () => {
    const bytes = encoded(0.5);
    for (let end = 0; end < bytes.length; end++) expect(template.match(bytes.subarray(0, end))).toBeUndefined();
    expect(template.match(Uint8Array.of(...bytes, 0))).toBeUndefined();
  });
});
