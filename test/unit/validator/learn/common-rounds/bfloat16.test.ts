import fc from 'fast-check';
import { expect, test } from 'vitest';
import { narrowed, widened } from '../../../../../src/validator/learn/loops/common-rounds/weights/bfloat16.ts';

const tensor = (length: number, isNarrow: boolean): Uint8Array =>
  new Uint8Array(
    Uint32Array.from({ length }, (_, at) => ((at + 1) * 0x9e37_79b1) & (isNarrow ? 0xffff_0000 : -1)).buffer,
  );

test('weights of any mixture of types come back bit for bit', () => {
  const tensors = fc.array(fc.tuple(fc.integer({ min: 1, max: 5000 }), fc.boolean()), { minLength: 1, maxLength: 5 });
  const property = fc.property(tensors, (all) => {
    const weights = Buffer.concat(all.map((one) => tensor(...one)));
    expect(Buffer.compare(widened(narrowed(weights), weights.length)!, weights)).toBe(0);
  });
  fc.assert(property, { seed: 1, numRuns: 100 });
});

test('bfloat16 takes half of the bytes, also beside a norm in float32, and float32 is not copied', () => {
  const mixed = Buffer.concat([tensor(100_001, true), tensor(768, false), tensor(100_000, true)]);
  expect(narrowed(mixed).length / mixed.length).toBeLessThan(0.51);
  const wide = tensor(5000, false);
  expect(narrowed(wide)).toBe(wide);
});

test('a message of another length, or with other flags, is refused', () => {
  const weights = tensor(2500, true);
  const message = narrowed(weights);
  const others = [message.subarray(0, -1), message.subarray(0, 2), new Uint8Array(), message.with(0, 2).with(1, 0)];
  for (const other of [...others, message.with(0, 0).with(2, 1), new Uint8Array(weights.length + 4)])
    expect(widened(other, weights.length)).toBeUndefined();
});
