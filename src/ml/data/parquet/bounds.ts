/**
 * Checks the parts of a Parquet file before they are decoded. The decoder trusts the lengths in them, so that a few bytes could make it
 * fill the heap, or loop for ever. The functions throw plain errors.
 */
import { createContext, Script } from 'node:vm';
import { readVarInt } from 'hyparquet/src/thrift.js';

/** Bytes, and the position in them. */
export interface Reader {
  readonly view: DataView;
  offset: number;
}

export const readerOf = (bytes: Uint8Array): Reader => ({
  view: new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength),
  offset: 0,
});

/** Types in Thrift's compact protocol. */
const THRIFT = { stop: 0, false: 2, byte: 3, i64: 6, double: 7, binary: 8, list: 9, struct: 12 } as const;
const MAX_DEPTH = 16;
/** Estimated heap bytes of a decoded number, and of other values. */
const HEAP_BYTES = { number: 16, object: 120 } as const;

/** Skips a Thrift structure. @returns an estimate of the heap bytes that it takes when it is decoded */
export const skipStruct = (reader: Reader): number => skipValue(reader, THRIFT.struct, 0);

function skipValue(reader: Reader, type: number, depth: number): number {
  const next = (): number => reader.view.getUint8(reader.offset++);
  if (depth > MAX_DEPTH) throw new Error('its metadata are nested too deeply');
  if (type <= THRIFT.double) {
    if (type === THRIFT.byte) next();
    else if (type === THRIFT.double) reader.offset += 8;
    else if (type > THRIFT.byte) skipVarInt(reader);
    return HEAP_BYTES.number;
  }
  let bytes: number = HEAP_BYTES.object;
  if (type === THRIFT.binary) {
    const length = lengthAt(reader);
    reader.offset += length;
  } else if (type === THRIFT.list) {
    const head = next();
    const length = head >> 4 === 15 ? lengthAt(reader) : head >> 4;
    const item = (head & 15) <= THRIFT.false ? THRIFT.byte : head & 15;
    for (let i = 0; i < length; i++) bytes += skipValue(reader, item, depth + 1);
  } else if (type === THRIFT.struct) {
    for (let head = next(); (head & 15) !== THRIFT.stop; head = next()) {
      if (head >> 4 === 0) skipVarInt(reader);
      bytes += skipValue(reader, head & 15, depth + 1);
    }
  } else throw new Error('its metadata have an unknown type');
  return bytes;
}

function skipVarInt(reader: Reader): void {
  const start = reader.offset;
  readVarInt(reader);
  if (reader.offset - start > 10) throw new Error('a number is too long');
}

function lengthAt(reader: Reader): number {
  const length = readVarInt(reader);
  if (length < 0 || length > reader.view.byteLength - reader.offset) throw new RangeError('a length is too large');
  return length;
}

/** Writers pad the last run. */
const MAX_PADDING = 1024;

/** Checks that the runs of the RLE and bit-packed encoding have `count` values, and not many more. */
export function checkRuns(bytes: Uint8Array, width: number, count: number): void {
  const reader = readerOf(bytes);
  let seen = 0;
  while (seen < count) {
    const head = readVarInt(reader);
    const isPacked = (head & 1) === 1;
    const length = head >> 1;
    seen += isPacked ? 8 * length : length;
    reader.offset += isPacked ? length * width : Math.ceil(width / 8);
    if (length <= 0 || seen > count + MAX_PADDING) throw new Error('a page has a wrong number of values');
  }
}

/** Far longer than any valid page takes. */
const DECODE_LIMIT_MS = 10_000;

/** Runs a decoder whose loops cannot be checked in advance. */
export function withTimeLimit<T>(decode: () => T): T {
  runner ??= { script: new Script('decode()'), globals: createContext({}) };
  runner.globals.decode = decode;
  try {
    return runner.script.runInContext(runner.globals, { timeout: DECODE_LIMIT_MS }) as T;
  } finally {
    runner.globals.decode = undefined;
  }
}

let runner: { readonly script: Script; readonly globals: { decode?: unknown } } | undefined;
