import { expect, it } from 'vitest';
import { seeded } from '../../../src/lib/base/index.ts';
import { encode as cbor, MalformedError, unlessMalformed } from '../../../src/lib/codec/index.ts';
import { anyRequest, LEARN_REPLY, LEARN_REQUEST } from '../../../src/validator/learn-codecs.ts';

const { encode, decode } = LEARN_REQUEST;
const sent = { model: 'uid', frame: Uint8Array.of(1, 2, 3), rows: 5, run: 'a' };

it('a frame for several neighbours is wrapped once', () => {
  expect(encode({ ...sent })).toBe(encode({ ...sent }));
});

it.each([{ model: 'other' }, { rows: 6 }, { run: 'b' }, { frame: Uint8Array.of(4) }])(
  'a request with %o is wrapped again',
  (other) => {
    encode(sent);
    expect(decode(encode({ ...sent, ...other }))).toEqual({ ...sent, ...other });
  },
);

it('a request of a known form has a frame with memory of its own', () => {
  const bytes = Buffer.from(encode(sent));
  for (const { frame } of [decode(bytes), decode(bytes)]) expect(frame.buffer.byteLength).toBe(3);
});

it('a request of a known form is refused if its rows are not whole', () => {
  decode(encode({ ...sent, rows: 2 ** 40 }));
  expect(() => decode(cbor({ v: 1, ...sent, rows: 0.5 }))).toThrow(MalformedError);
});

it.each([sent, { model: 'uid', frame: new Uint8Array(30) }])(
  'after random changes, a request is read as by the general decoder',
  (request) => {
    const random = seeded(1);
    for (let trial = 0; trial < 200; trial++) {
      const bytes = encode(request).slice();
      expect(decode(bytes)).toStrictEqual(request);
      bytes[Math.floor(random() * bytes.length)] = Math.floor(random() * 256);
      expect(unlessMalformed(() => decode(bytes))).toStrictEqual(unlessMalformed(() => anyRequest.decode(bytes)));
    }
  },
);

it('a reply has the bytes of the general encoder, and a whole age', () => {
  for (const age of [0, 500, 1e12]) expect(LEARN_REPLY.encode({ age })).toEqual(cbor({ v: 1, age }));
  for (const age of [-1, 0.5]) expect(() => LEARN_REPLY.encode({ age })).toThrow(MalformedError);
});
