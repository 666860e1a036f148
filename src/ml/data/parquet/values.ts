/** Decodes the values in a page of a Parquet file. */
import type { SchemaElement } from 'hyparquet';
import { convert, DEFAULT_PARSERS } from 'hyparquet/src/convert.js';
import { readDataPage } from 'hyparquet/src/datapage.js';
import { deltaBinaryUnpack } from 'hyparquet/src/delta.js';
import { readRleBitPackedHybrid } from 'hyparquet/src/encoding.js';
import type { Value } from '../typed/typed-table.ts';
import { checkRuns, readerOf, withTimeLimit } from './bounds.ts';

export type Encoding = Parameters<typeof readDataPage>[1]['encoding'];

const DAY_MS = 86_400_000;
/** The largest decimals have 256 bits. */
const MAX_DECIMAL_BYTES = 32;
const MAX_PREFIX_BYTES = 64 * 1024 * 1024;

const timeOf = (milliseconds: bigint): string => new Date(Number(milliseconds)).toISOString();
const PARSERS: typeof DEFAULT_PARSERS = {
  ...DEFAULT_PARSERS,
  timestampFromMilliseconds: timeOf,
  timestampFromMicroseconds: (micros) => timeOf(micros / 1000n),
  timestampFromNanoseconds: (nanos) => timeOf(nanos / 1_000_000n),
  dateFromDays: (days) => new Date(days * DAY_MS).toISOString().slice(0, -'T00:00:00.000Z'.length),
};

/** Whether the values of a column are numbers, truth values, dates or text. */
export function isSupported({ type, converted_type: converted, logical_type: logical }: SchemaElement): boolean {
  const kind = logical?.type ?? converted;
  if (['JSON', 'BSON', 'INTERVAL'].includes(converted ?? '')) return false;
  if (['JSON', 'BSON', 'GEOMETRY', 'GEOGRAPHY'].includes(kind ?? '')) return false;
  return type !== undefined && (type !== 'FIXED_LEN_BYTE_ARRAY' || ['DECIMAL', 'UUID', 'FLOAT16'].includes(kind ?? ''));
}

/** Whether each value takes an object on the heap. Plain numbers are kept in typed arrays. */
export function isBoxed({ type, converted_type: converted, logical_type: logical }: SchemaElement): boolean {
  const kind = logical?.type ?? converted ?? 'INTEGER';
  return !['BOOLEAN', 'INT32', 'INT64', 'FLOAT', 'DOUBLE'].includes(type ?? '') || !/^U?INT/.test(kind);
}

/** Decodes levels, indexes into a dictionary, or truth values, of `width` bits each. */
export function decodeRuns(bytes: Uint8Array, width: number, count: number): Uint8Array | Uint32Array {
  if (width > 32) throw new Error('a page has numbers of more than 32 bits');
  const values = width > 8 ? new Uint32Array(count) : new Uint8Array(count);
  if (width === 0) return values;
  checkRuns(bytes, width, count);
  readRleBitPackedHybrid(readerOf(bytes), width, values, bytes.length);
  return values;
}

/** Decodes `count` values that are not null. @param isBinary keeps bytes, which are otherwise read as text */
export function decodeValues(
  bytes: Uint8Array,
  encoding: Encoding,
  count: number,
  column: SchemaElement,
  isBinary = false,
): ArrayLike<Value> {
  if (count === 0) return [];
  // Truth values. The runs come after their length.
  if (encoding === 'RLE') return Array.from(decodeRuns(bytes.subarray(4), 1, count), (bit) => bit === 1);
  const { type = 'BYTE_ARRAY', logical_type: logical } = column;
  const element: SchemaElement =
    logical?.type === 'DECIMAL' ? { ...column, converted_type: 'DECIMAL', scale: logical.scale } : column;
  // Without a path, the page has values only, and no levels.
  const decoder = { type, element, schemaPath: [], pathInSchema: [], codec: 'UNCOMPRESSED' as const, parsers: PARSERS };
  const header = { num_values: count, encoding } as Parameters<typeof readDataPage>[1];
  const decode = () => {
    if (encoding === 'DELTA_BYTE_ARRAY') checkPrefixes(bytes, count);
    // Copied, because the decoder reads on in the underlying buffer if a page is too short.
    return readDataPage(new Uint8Array(bytes), header, decoder).dataPage;
  };
  const stored = encoding === 'PLAIN' || encoding === 'BYTE_STREAM_SPLIT' ? decode() : withTimeLimit(decode);
  if (element.converted_type === 'DECIMAL' && Array.isArray(stored)) {
    if (stored.some((value: Uint8Array) => value.length > MAX_DECIMAL_BYTES)) throw new Error('a decimal is too long');
  }
  return (isBinary ? stored : convert(stored, decoder)) as ArrayLike<Value>;
}

/** Each text can repeat the whole text before it, so that the size grows quadratically. */
function checkPrefixes(bytes: Uint8Array, count: number): void {
  const reader = readerOf(bytes);
  let total = 0;
  for (const lengths of [new Int32Array(count), new Int32Array(count)]) {
    deltaBinaryUnpack(reader, count, lengths);
    total += lengths.reduce((sum, length) => sum + (length < 0 ? Number.POSITIVE_INFINITY : length), 0);
  }
  if (total > MAX_PREFIX_BYTES) throw new Error('the texts of a page are too long');
}

/** The shortest number that is the same as float32, as it would be written in CSV: 0.1 instead of 0.10000000149. */
export function shortest(value: number): number {
  if (Number.isInteger(value) || !Number.isFinite(value)) return value;
  for (let digits = 6; digits < 9; digits++) {
    const short = Number(value.toPrecision(digits));
    if (Math.fround(short) === value) return short;
  }
  return Number(value.toPrecision(9));
}
