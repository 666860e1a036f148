import { secp256k1 } from '@noble/curves/secp256k1.js';
import { describe, expect, it } from 'vitest';
import { canonicalPublicKey } from '../../../../../src/network/trust/signer/public-key.ts';

/** The first multiple of the generator whose x coordinate begins with these digits. */
function keyWith(digits: string): { readonly compressed: string; readonly coordinates: string } {
  for (let point = secp256k1.Point.BASE; ; point = point.add(secp256k1.Point.BASE)) {
    const coordinates = point.toHex(false).slice(2);
    if (coordinates.startsWith(digits)) return { compressed: point.toHex(true), coordinates };
  }
}

describe('a public key that a user gives', () => {
  it.each(['7', '00', '02', '03', '04', '0f'])('has one spelling, if its coordinates begin with %s', (digits) => {
    const { compressed, coordinates } = keyWith(digits);
    const forms = [compressed, coordinates, `04${coordinates}`, `044104${coordinates}`];
    const spellings = forms
      .flatMap((form) => [form, form.replace(/^0+/, '')])
      .flatMap((form) => [form, `0x${form}`, ` ${form}\n`])
      .flatMap((form) => [form, form.toUpperCase()]);
    expect(new Set(spellings.map(canonicalPublicKey))).toEqual(new Set([compressed]));
  });

  const { compressed, coordinates } = keyWith('7');
  it.each([
    ['nothing', ''],
    ['an address', `0x${'ab'.repeat(20)}`],
    ['one coordinate', coordinates.slice(0, 64)],
    ['a key that is cut off', coordinates.slice(0, -1)],
    ['a key with a typing error', `${coordinates.slice(0, -1)}0`],
    ['an x that is not on the curve', `02${'0'.repeat(63)}5`],
    ['an unknown prefix', `06${coordinates}`],
    ['a key with other text', `${compressed}zz`],
  ])('is not %s', (_what, text) => {
    expect(canonicalPublicKey(text)).toBeUndefined();
  });
});
