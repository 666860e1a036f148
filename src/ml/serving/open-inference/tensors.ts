/** Reads the tensors of a request of the Open Inference Protocol, as JSON or as bytes, into nested lists. Pure. */
import { isUtf8 } from 'node:buffer';
import { z } from 'zod';
import { BadInputError } from '../../data/index.ts';

const MAX_DIMENSIONS = 7;

type Read = (view: DataView, at: number) => unknown;

/** The bytes of an element, and how it is read. All are little-endian. */
const NUMBERS: Readonly<Record<string, readonly [bytes: number, read: Read]>> = {
  BOOL: [1, (view, at) => view.getUint8(at) !== 0],
  UINT8: [1, (view, at) => view.getUint8(at)],
  UINT16: [2, (view, at) => view.getUint16(at, true)],
  UINT32: [4, (view, at) => view.getUint32(at, true)],
  UINT64: [8, (view, at) => ofLong(view.getBigUint64(at, true))],
  INT8: [1, (view, at) => view.getInt8(at)],
  INT16: [2, (view, at) => view.getInt16(at, true)],
  INT32: [4, (view, at) => view.getInt32(at, true)],
  INT64: [8, (view, at) => ofLong(view.getBigInt64(at, true))],
  FP16: [2, (view, at) => view.getFloat16(at, true)],
  FP32: [4, (view, at) => view.getFloat32(at, true)],
  FP64: [8, (view, at) => view.getFloat64(at, true)],
};

export const inputSchema = z.object({
  name: z.string().max(10_000),
  shape: z.array(z.int().min(1)).min(1).max(MAX_DIMENSIONS),
  datatype: z.enum(['BYTES', ...Object.keys(NUMBERS)]),
  parameters: z.object({ binary_data_size: z.int().min(0).optional() }).nullish(),
  data: z.custom<readonly unknown[]>(Array.isArray, 'expected a list').nullish(),
});
type Input = z.output<typeof inputSchema>;

/** @param binary the bytes after the JSON @returns the values by the names of the inputs @throws BadInputError */
export function tensorsIn(inputs: readonly Input[], binary: Buffer): Readonly<Record<string, unknown>> {
  let rest = binary;
  const entries = inputs.map((input) => {
    const { name, shape, datatype, data, parameters } = input;
    const size = parameters?.binary_data_size;
    if (size !== undefined && size > rest.length) throw badInput(input, `has ${size} bytes, but the body ends earlier`);
    const flat = size === undefined ? (data ?? []).flat(MAX_DIMENSIONS) : elementsIn(input, rest.subarray(0, size));
    rest = rest.subarray(size ?? 0);
    if (flat.length !== shape.reduce((product, one) => product * one))
      throw badInput(input, `has ${flat.length} values, which do not fit the shape [${shape}]`);
    // JSON would turn it into null, which stands for a missing cell, as NaN does.
    if (flat.some((one) => one === Number.POSITIVE_INFINITY || one === Number.NEGATIVE_INFINITY))
      throw badInput(input, 'has an infinite number');
    return [name, nested(datatype === 'FP32' ? flat.map(asWritten) : flat, shape)] as const;
  });
  if (rest.length > 0) throw new BadInputError(`The body has ${rest.length} bytes that belong to no input.`);
  if (new Map(entries).size < entries.length) throw new BadInputError('Two inputs have the same name.');
  return Object.fromEntries(entries);
}

function elementsIn(input: Input, bytes: Buffer): unknown[] {
  const [width, read] = NUMBERS[input.datatype] ?? [];
  if (width === undefined || read === undefined) return stringsIn(input, bytes);
  if (bytes.length % width !== 0) throw badInput(input, `has ${bytes.length} bytes, but each value has ${width}`);
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  return Array.from({ length: bytes.length / width }, (_, at) => read(view, at * width));
}

/** Each has its length in four bytes before it. One that is no text is taken for a file, such as an image. */
function stringsIn(input: Input, bytes: Buffer): unknown[] {
  const strings: unknown[] = [];
  for (let at = 0; at < bytes.length; ) {
    const end = at + 4 + (at + 4 <= bytes.length ? bytes.readUInt32LE(at) : 0);
    if (end > bytes.length) throw badInput(input, 'ends within one of its strings');
    const one = bytes.subarray(at + 4, end);
    strings.push(isUtf8(one) ? one.toString() : { b64: one.toString('base64') });
    at = end;
  }
  return strings;
}

/** A code that a number would round stays whole as a text. */
const ofLong = (value: bigint): number | string => (Number.isSafeInteger(Number(value)) ? Number(value) : `${value}`);

/** Float32 has 0.1 as 0.10000000149. A category or a mark for missing values must match what the client has written. */
function asWritten(value: unknown): unknown {
  if (typeof value !== 'number' || Number.isInteger(value) || Math.fround(value) !== value) return value;
  const short = Number(value.toPrecision(7));
  return Math.fround(short) === value ? short : Number(value.toPrecision(9));
}

function nested(flat: readonly unknown[], [length = 0, ...inner]: readonly number[]): readonly unknown[] {
  if (inner.length === 0) return flat;
  const size = flat.length / length;
  return Array.from({ length }, (_, at) => nested(flat.slice(at * size, (at + 1) * size), inner));
}

const badInput = ({ name }: Input, what: string): BadInputError =>
  new BadInputError(`The input "${name.slice(0, 80)}" ${what}.`);
