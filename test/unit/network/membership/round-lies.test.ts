import { generateKeyPair, privateKeyToProtobuf } from '@libp2p/crypto/keys';
import { describe, expect, it } from 'vitest';
import { encode } from '../../../../src/lib/codec/index.ts';
import {
  accusedBy,
  decodeAccusation,
  encodeAccusation,
  isSignedByAccused,
} from '../../../../src/network/audit/index.ts';
import {
  bodyOfSum,
  idOfGroup,
  isLie,
  nameOfGroup,
  type RoundLie,
  signedInGroup,
} from '../../../../src/network/membership/index.ts';
import { identityKeys } from '../../../../src/validator/learn/loops/common-rounds/identity-keys.ts';

const keys = identityKeys(privateKeyToProtobuf(await generateKeyPair('Ed25519')));
const [A, B] = ['a'.repeat(64), 'b'.repeat(64)];
const stakes = [{ peerId: keys.self, stakeKey: `02${A}` }];
const seat = { author: keys.self, network: 'study', uid: 'model', run: A, terms: B, stakes };
const signatureOf = (body: Uint8Array): Uint8Array => keys.sign(signedInGroup(idOfGroup(nameOfGroup(seat)), body));

function twoNotes(first: object, second: object): RoundLie {
  const signed = (note: object) => ({ body: encode(note), signature: signatureOf(encode(note)) });
  return { v: 1, reason: 'DoubleNote', seat, notes: [signed(first), signed(second)] };
}

function sumOf(result: readonly number[], slice: readonly number[] = [3, 5]): RoundLie {
  const bytesOf = (numbers: readonly number[]): Uint8Array => new Uint8Array(Float32Array.from(numbers).buffer);
  const sum = { base: bytesOf([1, 1]), terms: [{ factor: 0.5, slice: bytesOf(slice) }], result: bytesOf(result) };
  return { v: 1, reason: 'FalseSum', seat, sum: { ...sum, signature: signatureOf(bodyOfSum(sum)) } };
}

const OFFER = { kind: 'offer', after: A, rows: 1 };
const DOUBLE = twoNotes(OFFER, { ...OFFER, rows: 2 });

describe('a lie in a round', () => {
  it.each([DOUBLE, sumOf([2, 3.5])])('is proven against the stake key of its seat: $reason', (lie) => {
    const read = decodeAccusation(encodeAccusation(lie)) as RoundLie;
    expect([isSignedByAccused(read), isLie(read), accusedBy(read).stakeKey]).toEqual([true, true, `02${A}`]);
  });

  it.each<[string, RoundLie]>([
    ['the same note', twoNotes(OFFER, OFFER)],
    ['another turn', twoNotes(OFFER, { ...OFFER, turn: 1 })],
    ['another round', twoNotes(OFFER, { ...OFFER, after: B })],
    ['another kind', twoNotes(OFFER, { ...OFFER, kind: 'prepare' })],
    ['two starts', twoNotes({ kind: 'offer', at: 1 }, { kind: 'offer', at: 2 })],
    ['two wishes', twoNotes({ ...OFFER, kind: 'wish' }, { ...OFFER, kind: 'wish', rows: 2 })],
    ['a true sum', sumOf([2, 3])],
    ['a sum with NaN in a term', sumOf([2, Number.NaN], [3, Number.NaN])],
    ['a true sum that is cut in other places', sumOf([5, 2, 3], [3])],
  ])('is not %s', (_, lie) => {
    expect([isSignedByAccused(lie), isLie(lie)]).toEqual([true, false]);
  });

  it.each([{ stakes: [{ peerId: keys.self, stakeKey: `02${B}` }] }, { network: 'other' }, { uid: 'other' }])(
    'cannot be moved to %j',
    (other) => expect(isSignedByAccused({ ...DOUBLE, seat: { ...seat, ...other } })).toBe(false),
  );
});
