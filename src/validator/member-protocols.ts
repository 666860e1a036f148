import { z } from 'zod';
import { bytesUpTo, decodeChecked, encodeChecked } from '../lib/codec/index.ts';
import { count, uidText } from '../network/membership/index.ts';

/** Messages of the two protocols between validators. */

const mib = 1024 * 1024;

/** A neighbour's compressed model: `{v, model, frame, rows?}` in, `{v, age}` (of the receiver) back. */
export const LEARN_PROTOCOL = '/murmuration/learn/1.0.0';
/** 64 MiB: a model of 16 million weights in float32, or four times as many in int8. */
export const MAX_LEARN_BYTES = 64 * mib;
const learn = z.object({
  v: z.literal(1),
  model: uidText,
  frame: bytesUpTo(MAX_LEARN_BYTES),
  rows: count.exactOptional(),
});
const learned = z.object({ v: z.literal(1), age: count });

export const encodeLearn = (model: string, frame: Uint8Array, rows?: number): Uint8Array =>
  encodeChecked({ v: 1, model, frame, ...(rows !== undefined && { rows }) }, learn, {
    what: 'a model',
    maxBytes: MAX_LEARN_BYTES,
  });
/** @throws MalformedError */
export const decodeLearn = (bytes: Uint8Array): z.output<typeof learn> =>
  decodeChecked(bytes, learn, { what: 'a model', maxBytes: MAX_LEARN_BYTES });
export const encodeLearned = (age: number): Uint8Array =>
  encodeChecked({ v: 1, age }, learned, { what: 'an answer to a model', maxBytes: 256 });

/** Asks for the newest certificate of a model: `{v, model}` in, `{v, certificate?}` back. */
export const VERSIONS_PROTOCOL = '/murmuration/versions/1.0.0';
/** Leaves headroom for later releases: the largest certificate of this one has 144 KiB. */
export const MAX_CERTIFICATE_BYTES = mib;
const latest = z.object({ v: z.literal(1), model: uidText });
const latestReply = z.object({ v: z.literal(1), certificate: bytesUpTo(MAX_CERTIFICATE_BYTES).optional() });

export const encodeLatest = (model: string): Uint8Array =>
  encodeChecked({ v: 1, model }, latest, { what: 'a request for the newest version', maxBytes: 1024 });
/** @throws MalformedError */
export const decodeLatest = (bytes: Uint8Array): z.output<typeof latest> =>
  decodeChecked(bytes, latest, { what: 'a request for the newest version', maxBytes: 1024 });
export const encodeLatestReply = (certificate: Uint8Array | undefined): Uint8Array =>
  encodeChecked(certificate === undefined ? { v: 1 } : { v: 1, certificate }, latestReply, {
    what: 'a certificate',
    maxBytes: MAX_CERTIFICATE_BYTES,
  });
/** @throws MalformedError */
export const decodeLatestReply = (bytes: Uint8Array): z.output<typeof latestReply> =>
  decodeChecked(bytes, latestReply, { what: 'a certificate', maxBytes: MAX_CERTIFICATE_BYTES });
