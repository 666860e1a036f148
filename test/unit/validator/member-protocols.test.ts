import { expect, it } from 'vitest';
import { LEARN_PROTOCOL } from '../../../src/validator/member-protocols.ts';

const { encode, decode } = LEARN_PROTOCOL.request;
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
