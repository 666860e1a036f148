import type { z } from 'zod';
import { decodeChecked, encode, encodeChecked, type Limit } from '../../lib/codec/index.ts';

/** The wire format of a request or a reply. */
export interface Codec<Message> {
  /** The receiver reads no message that is larger. */
  readonly maxBytes: number;
  encode(message: Message): Uint8Array;
  /** @throws MalformedError */
  decode(bytes: Uint8Array): Message;
}

/** No frame can be larger. This is the limit of a reply whose size the caller knows, and passes with each request. */
export const MAX_FRAME_BYTES = 2 ** 28 - 1;

/** DAG-CBOR that the receiver checks against a schema. */
export function cborCodec<Schema extends z.ZodType>(schema: Schema, limit: Limit): Codec<z.output<Schema>> {
  return { maxBytes: limit.maxBytes, encode, decode: (bytes) => decodeChecked(bytes, schema, limit) };
}

/** Like {@link cborCodec}, but the sender checks the message too, and throws a MalformedError instead of sending what would be refused. */
export function checkedCborCodec<Schema extends z.ZodType>(schema: Schema, limit: Limit): Codec<z.output<Schema>> {
  return { ...cborCodec(schema, limit), encode: (message) => encodeChecked(message, schema, limit) };
}

/** A message without its field `v`. Each member of a union keeps its own fields. */
export type WithoutVersion<Wire> = Wire extends unknown ? Omit<Wire, 'v'> : never;

/** Most messages have the field `v: 1` on the wire. This adds and removes it, so that callers and handlers need not. */
export function versioned<Wire extends { readonly v: 1 }>(codec: Codec<Wire>): Codec<WithoutVersion<Wire>> {
  return mapCodec(
    codec,
    (message: WithoutVersion<Wire>) => ({ v: 1, ...message }) as unknown as Wire,
    ({ v: _, ...message }) => message as WithoutVersion<Wire>,
  );
}

/** Bytes as they are, without a copy. */
export function bytesCodec(maxBytes: number): Codec<Uint8Array> {
  return { maxBytes, encode: (bytes) => bytes, decode: (bytes) => bytes };
}

/** The request of a protocol that needs none. */
export const NO_REQUEST: Codec<undefined> = { maxBytes: 0, encode: () => new Uint8Array(), decode: () => undefined };

/** Lets callers and handlers use another type than the one on the wire, for example a `CID` instead of `{v: 1, cid}`. */
export function mapCodec<Wire, Message>(
  codec: Codec<Wire>,
  toWire: (message: Message) => NoInfer<Wire>,
  fromWire: (wire: Wire) => Message,
): Codec<Message> {
  return {
    maxBytes: codec.maxBytes,
    encode: (message) => codec.encode(toWire(message)),
    decode: (bytes) => fromWire(codec.decode(bytes)),
  };
}
