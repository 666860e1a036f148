import * as dagCbor from '@ipld/dag-cbor';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { bytesUpTo, decodeChecked, encode, encodeChecked, MalformedError } from '../../../../src/lib/codec/index.ts';

const shape = z.object({ v: z.literal(1), data: bytesUpTo(8) });
const limit = { what: 'a note', maxBytes: 32 };
const note = { v: 1, data: new Uint8Array([1, 2, 3]) };

describe('checked DAG-CBOR', () => {
  it('can be encoded and decoded', () => {
    expect(decodeChecked(encodeChecked(note, shape, limit), shape, limit)).toEqual(note);
  });

  it('is encoded as a plain Uint8Array', () => {
    expect(encode(note)).toEqual(dagCbor.encode(note));
    expect(Buffer.isBuffer(encode(note))).toBe(false);
    expect(Buffer.isBuffer(decodeChecked(Buffer.from(encode(note)), shape, limit).data)).toBe(false);
  });

  it.each([
    ['too many bytes', new Uint8Array(33), 'a note is malformed: 33 bytes, at most 32 are allowed'],
    ['no DAG-CBOR', new Uint8Array([0xff]), /^a note is malformed: not DAG-CBOR \(/],
    ['another shape', encode({ ...note, v: 2 }), /^a note is malformed: v: /],
    [
      'a byte string that is too long',
      encode({ ...note, data: new Uint8Array(9) }),
      /data: must be a byte string of at most 8/,
    ],
  ])('refuses %s with a reason', (_what, bytes, why) => {
    expect(() => decodeChecked(bytes, shape, limit)).toThrow(MalformedError);
    expect(() => decodeChecked(bytes, shape, limit)).toThrow(why);
  });

  const strict = z.strictObject({ v: z.int() });
  const either = z.discriminatedUnion('k', [
    z.strictObject({ k: z.literal('object'), x: strict }),
    z.strictObject({ k: z.literal('bytes'), x: bytesUpTo(8) }),
  ]);
  it.each([
    ['a strict object', strict.readonly(), note.data],
    ['a loose object', z.looseObject({}), note.data],
    ['an optional field', z.object({ x: strict.transform(String).optional() }), { x: note.data }],
    ['an item', z.array(z.union([z.int(), strict])), [1, note.data]],
    ['an entry', z.record(z.string(), z.tuple([strict])), { x: [note.data] }],
    ['a field of one kind', either, { k: 'object', x: note.data }],
  ])('does not take each byte for a key of %s', (_what, schema, value) => {
    expect(() => decodeChecked(encode(value), schema, limit)).toThrow('it has bytes where another type is expected');
  });

  it('takes bytes where only another kind has an object', () => {
    const value = { k: 'bytes', x: note.data };
    expect(decodeChecked(encode(value), either, limit)).toEqual(value);
  });

  it('returns a valid value or throws a MalformedError for any bytes, even with deep nesting', () => {
    const deep = fc.integer({ min: 1, max: 50_000 }).map((depth) => new Uint8Array(depth).fill(0x81));
    fc.assert(
      fc.property(fc.oneof(fc.uint8Array({ maxLength: 64 }), deep), (bytes) => {
        try {
          decodeChecked(bytes, z.unknown(), { what: 'anything', maxBytes: 100_000 });
        } catch (error) {
          expect(error).toBeInstanceOf(MalformedError);
        }
      }),
    );
  });

  it.each([
    ['a list', z.array(z.number()).readonly()],
    ['a record', z.strictObject({ v: z.literal(1) }).readonly()],
  ])('refuses bytes where a read-only %s is expected', (_what, list) => {
    expect(() => decodeChecked(encode(new Uint8Array(7)), list, limit)).toThrow(MalformedError);
  });

  it('does not encode what the receiver would refuse', () => {
    expect(() => encodeChecked({ v: 2 }, shape, limit)).toThrow(MalformedError);
    expect(() => encodeChecked(note, shape, { ...limit, maxBytes: 4 })).toThrow('at most 4 are allowed');
  });
});
