import fc from 'fast-check';
import { expect, it } from 'vitest';
import { encode, encodeInParts } from '../../../../src/lib/codec/index.ts';

const { value: anything } = fc.letrec((tie) => ({
  value: fc.oneof(
    { depthSize: 'small' },
    fc.maxSafeInteger(),
    fc.string({ maxLength: 40 }),
    fc.boolean(),
    fc.constant(null),
    fc.uint8Array({ maxLength: 300 }),
    fc.array(tie('value'), { maxLength: 30 }),
    fc.dictionary(fc.string({ maxLength: 30 }), tie('value'), { maxKeys: 5 }),
  ),
}));

it('an encoding in parts equals the whole encoding', () => {
  fc.assert(
    fc.property(anything, (value) => {
      expect(Buffer.concat(encodeInParts(value)).equals(encode(value))).toBe(true);
    }),
  );
});

it.each([0, 23, 24, 255, 256, 4095, 4096, 65_535, 65_536])(
  'also with a byte string of %i bytes, not copied if long',
  (length) => {
    const data = new Uint8Array(length).fill(7);
    const parts = encodeInParts({ name: 'a', data, b: 1 });
    expect(Buffer.concat(parts).equals(encode({ name: 'a', data, b: 1 }))).toBe(true);
    expect(parts.includes(data)).toBe(length >= 4096);
  },
);
