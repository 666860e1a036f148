import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { encode, MalformedError } from '../../../../src/lib/codec/index.ts';
import { readTable } from '../../../../src/ml/data/index.ts';
import { MAX_USER_REPLY_BYTES, userAnswer } from '../../../../src/ml/user-protocol/index.ts';

const number = { kind: 'number' };
const answer = (schema: object): Uint8Array => encode({ v: 1, schema: { columns: [number], ...schema } });
const column = (change: object): Uint8Array => answer({ columns: [change] });

describe('what a validator says of its table', () => {
  it('is read as it was written', async () => {
    const text = 'when,kind,ok,n,label\n2024-01-31,a,yes,1,dog\n2024-02-01,b,no,2,cat\n2024-02-02,b,no,,cat\n';
    const spec = { format: 'csv', classes: 2, missing: 'fill' } as const;
    const { schema } = await readTable(Buffer.from(text), 'pets.csv', spec);
    expect(schema?.columns.map(({ kind }) => kind)).toEqual(['date', 'category', 'boolean', 'number']);
    expect(userAnswer.schema.decode(userAnswer.schema.encode({ v: 1, schema: schema! })).schema).toEqual(schema);
    expect(userAnswer.schema.decode(userAnswer.schema.encode({ v: 1 })).schema).toBeUndefined();
  });

  it.each([
    ['a kind that there is not', column({ kind: 'text' })],
    ['a category without values', column({ kind: 'category' })],
    ['a word for a number', column({ ...number, fill: 'a' })],
    ['a number beyond 32 bits', column({ ...number, fill: 1e300 })],
    ['a name that is none', column({ ...number, name: 1 })],
    ['a very long name', column({ ...number, name: 'x'.repeat(70_000) })],
    ['no class at all', answer({ classes: [] })],
    ['an image without a size', answer({ image: [0, 0, 1] })],
    ['more bytes than an answer has', answer({ classes: Array(100).fill('x'.repeat(60_000)) })],
  ])('is refused with %s', (_, bytes) => {
    expect(() => userAnswer.schema.decode(bytes)).toThrow(MalformedError);
  });

  it('can have fields of a later release, which are ignored', () => {
    const later = answer({ more: 1, columns: [{ ...number, colour: 'red' }] });
    expect(userAnswer.schema.decode(later).schema).toEqual({ columns: [number] });
  });

  it('is decoded or refused, whatever it is', () => {
    fc.assert(
      fc.property(fc.jsonValue(), (schema) => {
        try {
          userAnswer.schema.decode(encode({ v: 1, schema }));
        } catch (error) {
          expect(error).toBeInstanceOf(MalformedError);
        }
      }),
    );
    expect(() => userAnswer.schema.decode(new Uint8Array(MAX_USER_REPLY_BYTES + 1))).toThrow(MalformedError);
  });
});
