import * as dagCbor from '@ipld/dag-cbor';
import { z } from 'zod';
import { errorMessage } from '../base/index.ts';
import { MalformedError } from './malformed.ts';
import { hasMisplacedBytes } from './misplaced-bytes.ts';

const MISPLACED_BYTES = 'it has bytes where another type is expected';

/** Multicodec of DAG-CBOR. */
export const DAG_CBOR = dagCbor.code;

/** Size limit of a kind of message. `what` names it in errors, for example `a manifest`. */
export interface Limit {
  readonly what: string;
  readonly maxBytes: number;
}

/**
 * Decodes untrusted bytes. Checks the size, decodes strict DAG-CBOR, and checks the schema, which also decides about unknown fields.
 * @throws MalformedError and no other error
 */
export function decodeChecked<S extends z.ZodType>(bytes: Uint8Array, schema: S, limit: Limit): z.output<S> {
  assertFits(bytes, limit);
  let value: unknown;
  try {
    value = dagCbor.decode(plain(bytes));
  } catch (cause) {
    // This includes the RangeError that the decoder throws for very deep nesting.
    const why = errorMessage(cause);
    throw new MalformedError(limit.what, `not DAG-CBOR (${why.slice(0, 200)})`, { cause });
  }
  if (hasMisplacedBytes(value, schema)) throw new MalformedError(limit.what, MISPLACED_BYTES);
  return checked(value, schema, limit.what);
}

/**
 * Encodes a value after checking it, so that nothing is sent that the receiver would refuse.
 * @throws MalformedError
 */
export function encodeChecked<S extends z.ZodType>(value: unknown, schema: S, limit: Limit): Uint8Array {
  const bytes = encode(checked(value, schema, limit.what));
  assertFits(bytes, limit);
  return bytes;
}

/** Encodes a value that is known to be valid. Equal values have equal encodings. */
export function encode(value: unknown): Uint8Array {
  return plain(dagCbor.encode(value));
}

/** Returns a plain Uint8Array view of a Buffer. `slice` of a Buffer shares memory, `slice` of a Uint8Array copies. */
export function plain(bytes: Uint8Array): Uint8Array {
  return Buffer.isBuffer(bytes) ? new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength) : bytes;
}

/** Schema of a byte string with at most `max` bytes. */
export const bytesUpTo = (max: number) =>
  z.custom<Uint8Array>(
    (value) => value instanceof Uint8Array && value.byteLength <= max,
    `must be a byte string of at most ${max} bytes`,
  );

function assertFits({ byteLength }: Uint8Array, { what, maxBytes }: Limit): void {
  if (byteLength > maxBytes) throw new MalformedError(what, `${byteLength} bytes, at most ${maxBytes} are allowed`);
}

function checked<S extends z.ZodType>(value: unknown, schema: S, what: string): z.output<S> {
  const result = parsed(value, schema, what);
  if (result.success) return result.data;
  const [issue] = result.error.issues;
  const where = issue?.path.map(String).join('.') || 'value';
  throw new MalformedError(what, `${where}: ${(issue?.message ?? 'does not match the schema').slice(0, 200)}`);
}

/** zod freezes `readonly` values, even if they have the wrong type, and throws a TypeError for bytes, which cannot be frozen. */
function parsed<S extends z.ZodType>(value: unknown, schema: S, what: string): z.ZodSafeParseResult<z.output<S>> {
  try {
    return schema.safeParse(value);
  } catch (cause) {
    if (!(cause instanceof TypeError)) throw cause;
    throw new MalformedError(what, MISPLACED_BYTES, { cause });
  }
}
