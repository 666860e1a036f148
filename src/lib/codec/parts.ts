import { encode } from './checked.ts';

/** Major types of CBOR (RFC 8949). */
const BYTES = 2;
const LIST = 4;
const MAP = 5;
/** Shorter byte strings are copied. */
const LONG = 4096;

/** Marks what changes in the value of a Template. */
export class Hole {
  /** A number from 0 on, or a byte string of this length. */
  readonly holds: 'number' | number;

  constructor(holds: 'number' | number) {
    this.holds = holds;
  }
}

/**
 * Encodes a value like `encode`, but returns the encoding in parts. Long byte strings are not copied, since a copy of a large model's
 * weights would raise the peak memory.
 */
export function encodeInParts(value: unknown): readonly Uint8Array[] {
  const parts: Uint8Array[] = [];
  let short: Uint8Array[] = [];
  for (const piece of piecesOf(value)) {
    if (piece instanceof Hole) throw new TypeError('Only the value of a template can have holes.');
    if (piece.length < LONG) {
      short.push(piece);
      continue;
    }
    parts.push(Buffer.concat(short), piece);
    short = [];
  }
  return short.length === 0 ? parts : [...parts, Buffer.concat(short)];
}

/** The encoding of a value in small pieces, with its holes in their places. */
export function* piecesOf(value: unknown): Iterable<Uint8Array | Hole> {
  if (value instanceof Hole) {
    if (value.holds !== 'number') yield head(BYTES, value.holds);
    yield value;
  } else if (value instanceof Uint8Array) {
    yield head(BYTES, value.length);
    yield value;
  } else if (Array.isArray(value)) {
    yield head(LIST, value.length);
    for (const item of value) yield* piecesOf(item);
  } else if (value !== null && typeof value === 'object' && Object.getPrototypeOf(value) === Object.prototype) {
    const fields = Object.entries(value).map(([name, content]) => ({ name: encode(name), content }));
    yield head(MAP, fields.length);
    // An encoded name starts with its length, so this is the order of DAG-CBOR: by length first.
    for (const { name, content } of fields.sort((a, b) => Buffer.compare(a.name, b.name))) {
      yield name;
      yield* piecesOf(content);
    }
  } else yield encode(value);
}

/** The first bytes of a value: its type, and its length in as few bytes as possible. */
function head(type: number, length: number): Uint8Array {
  const kind = type << 5;
  if (length < 24) return Uint8Array.of(kind | length);
  if (length < 2 ** 8) return Uint8Array.of(kind | 24, length);
  const size = length < 2 ** 16 ? 2 : 4;
  const bytes = Buffer.alloc(1 + size);
  bytes[0] = kind | (size === 2 ? 25 : 26);
  bytes.writeUIntBE(length, 1, size);
  return bytes;
}
