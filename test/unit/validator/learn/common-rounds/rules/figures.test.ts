import fc from 'fast-check';
import { expect, test } from 'vitest';
import { MAX_LOSS } from '../../../../../../src/api/index.ts';
import { keepsPlain } from '../../../../../../src/validator/learn/loops/common-rounds/rules/defence.ts';
import { commonLoss, isBetter } from '../../../../../../src/validator/learn/loops/common-rounds/rules/figures.ts';

const FLEET = { minDelta: undefined, distrusted: 0 };
const JOINT = { ...FLEET, distrusted: 1 };

/** The rival has a loss of 1 everywhere. */
const figuresOf = (results: readonly number[], shares: readonly number[] = []) =>
  results.map((result, at) => ({ name: String(at), result, rival: 1, share: shares[at] ?? 1 }));
const loss = fc.oneof(fc.constantFrom(0, 1, MAX_LOSS), fc.double({ min: 0, max: MAX_LOSS, noNaN: true }));
/** It counts as much as three others. */
const liar = fc.record({ name: fc.constant('liar'), result: loss, rival: loss, share: fc.constant(3) });

test('losses count by shares', () => {
  expect(isBetter(figuresOf([0.9, 1.5], [9, 1]), FLEET)).toBe(true);
  expect(isBetter(figuresOf([0.9, 1.5], [3, 1]), FLEET)).toBe(false);
  expect(commonLoss(figuresOf([1, 2, 4], [2, 1, 1]))).toBe(2);
});

test('a gain must exceed minDelta, and a thousandth of the loss', () => {
  expect(['0.05', '0.2'].map((minDelta) => isBetter(figuresOf([0.9]), { ...FLEET, minDelta }))).toEqual([true, false]);
  expect(isBetter(figuresOf([0.9999]), FLEET)).toBe(false);
  expect(isBetter([], FLEET)).toBe(false);
});

test('a false figure counts twice as much as the clearest true one', () => {
  const withShare = (share: number) => isBetter(figuresOf([MAX_LOSS, 0.9, 0.9], [share]), FLEET);
  expect([0.9, 1.1].map(withShare)).toEqual([true, false]);
});

test('an owner with half of the shares cannot overrule all others', () => {
  fc.assert(
    fc.property(liar, (one) => {
      expect(isBetter([one, ...figuresOf([0.9, 0.95, 0.5])], JOINT)).toBe(true);
      expect(isBetter([one, ...figuresOf([1.1, 1, 2])], JOINT)).toBe(false);
    }),
  );
});

test('a false figure raises the common loss only so far', () => {
  fc.assert(fc.property(liar, (one) => commonLoss([one, ...figuresOf([1, 1, 1])]) <= 5.5));
});

test('a false figure cannot have another member shortened', () => {
  fc.assert(fc.property(liar, (one) => keepsPlain([one, ...figuresOf([1, 1, 1])], ['far'])));
});

test('a far member has no say about its own change', () => {
  fc.assert(fc.property(liar, (one) => !keepsPlain([one, ...figuresOf([0.8, 0.8, 1])], ['liar'])));
});
