/** Parses the protobuf wire format: a sequence of numbered values. */
import { badRequest, type StatusError } from '../../status-error.ts';

/** A field number with its value. The field's type determines how bytes are decoded. */
export interface Item {
  readonly field: number;
  readonly value: bigint | Buffer;
}

const malformed = (): StatusError => badRequest('the body is not a protobuf message of Kubernetes');

/** @throws StatusError if the bytes are truncated */
export function* items(bytes: Buffer): Generator<Item> {
  let at = 0;
  const varint = (): bigint => {
    let value = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = bytes[at];
      if (byte === undefined) break;
      at += 1;
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return BigInt.asIntN(64, value);
    }
    throw malformed();
  };
  const take = (length: number): Buffer => {
    if (length < 0 || at + length > bytes.length) throw malformed();
    at += length;
    return bytes.subarray(at - length, at);
  };
  while (at < bytes.length) {
    const tag = Number(varint());
    const field = Math.floor(tag / 8);
    switch (tag % 8) {
      case 0:
        yield { field, value: varint() };
        break;
      case 1:
        yield { field, value: take(8) };
        break;
      case 2:
        yield { field, value: take(Number(varint())) };
        break;
      case 5:
        yield { field, value: take(4) };
        break;
      default:
        throw malformed();
    }
  }
}
