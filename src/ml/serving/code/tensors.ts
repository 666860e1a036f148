/** The tensors that clients send to own code, and get back. Their bytes are those of the Open Inference Protocol. Pure. */
import { isUtf8 } from 'node:buffer';
import { z } from 'zod';
import { BadInputError } from '../../data/index.ts';

const MAX_DIMENSIONS = 8;

/** Typed arrays have the byte order of the machine, which is little-endian wherever a validator runs. */
const ARRAYS = {
  BOOL: Uint8Array,
  UINT8: Uint8Array,
  UINT16: Uint16Array,
  UINT32: Uint32Array,
  UINT64: BigUint64Array,
  INT8: Int8Array,
  INT16: Int16Array,
  INT32: Int32Array,
  INT64: BigInt64Array,
  FP16: Float16Array,
  FP32: Float32Array,
  FP64: Float64Array,
} as const;
type NumberType = keyof typeof ARRAYS;

/** The first dimension is the batch. */
export const tensorHead = z.object({
  name: z.string().min(1).max(256),
  datatype: z.enum(['BYTES', ...(Object.keys(ARRAYS) as NumberType[])]),
  shape: z.array(z.int().min(0)).min(1).max(MAX_DIMENSIONS),
});
export type TensorHead = z.output<typeof tensorHead>;

export interface Tensor extends TensorHead {
  /** With BYTES, each element has its length in four bytes before it. */
  readonly bytes: Buffer;
}

/** What the function gets. */
export interface CodeInputs {
  /** In the order of their names. All have the same number of rows. */
  readonly tensors: readonly Tensor[];
  /** False if they come from JSON, whose numbers may be meant as integers. */
  readonly isTyped: boolean;
}

export const rowsOf = ({ shape: [rows = 0] }: TensorHead): number => rows;
const sizeOf = (shape: readonly number[]): number => shape.reduce((product, side) => product * side, 1);
export const bytesOf = (tensors: readonly Tensor[] = []): number =>
  tensors.reduce((sum, { bytes }) => sum + bytes.length, 0);

export const badTensor = ({ name }: Pick<TensorHead, 'name'>, what: string): BadInputError =>
  new BadInputError(`The input "${name.slice(0, 80)}" ${what}.`);

/** Where each string begins, and where the last one ends. Undefined if the bytes end within one. */
function boundsOfStrings(bytes: Buffer): readonly number[] | undefined {
  const bounds = [0];
  for (let at = 0; at < bytes.length; bounds.push(at)) {
    at += 4 + (at + 4 <= bytes.length ? bytes.readUInt32LE(at) : 0);
    if (at > bytes.length) return undefined;
  }
  return bounds;
}

export function fitsShape({ datatype, shape, bytes }: Tensor): boolean {
  if (datatype === 'BYTES') return boundsOfStrings(bytes)?.length === sizeOf(shape) + 1;
  return bytes.length === sizeOf(shape) * ARRAYS[datatype].BYTES_PER_ELEMENT;
}

/** Divides a tensor that fits its shape into parts with these numbers of rows. */
export function splitRows(tensor: Tensor, counts: readonly number[]): readonly Tensor[] {
  const { datatype, shape, bytes } = tensor;
  const bounds = datatype === 'BYTES' ? boundsOfStrings(bytes) : undefined;
  const inner = shape.slice(1);
  const startOf = (row: number): number => bounds?.[row * sizeOf(inner)] ?? row * (bytes.length / rowsOf(tensor));
  let end = 0;
  return counts.map((rows) => {
    end += rows;
    return { ...tensor, shape: [rows, ...inner], bytes: bytes.subarray(startOf(end - rows), startOf(end)) };
  });
}

/** @param values one for each element. `null` is NaN, and `{b64}` has the bytes of a file @throws BadInputError */
export function packed(head: TensorHead, values: readonly unknown[]): Tensor {
  const { datatype, shape } = head;
  if (values.length !== sizeOf(shape))
    throw badTensor(head, `has ${values.length} values, which do not fit the shape [${shape}]`);
  if (datatype === 'BYTES')
    return { ...head, bytes: Buffer.concat(values.flatMap((value) => withLength(head, value))) };
  const array = new ARRAYS[datatype](values.length);
  const isFloat = datatype.startsWith('FP');
  for (let at = 0; at < values.length; at++) {
    const value = values[at];
    const number = typeof value === 'boolean' ? Number(value) : (value ?? Number.NaN);
    if (typeof number !== 'number') throw badTensor(head, 'has numbers and other values');
    if (!isFloat && !Number.isSafeInteger(number)) throw badTensor(head, `has a value that is no exact ${datatype}`);
    if (array instanceof BigInt64Array || array instanceof BigUint64Array) array[at] = BigInt(number);
    else array[at] = number;
    const stored = Number(array[at]);
    if (isFloat ? Math.abs(stored) === Number.POSITIVE_INFINITY : stored !== number)
      throw badTensor(head, `has a number that is out of range for ${datatype}`);
  }
  return { ...head, bytes: Buffer.from(array.buffer) };
}

const file = z.strictObject({ b64: z.union([z.base64(), z.base64url()]) });
export const isFile = (value: unknown): boolean => typeof value === 'object' && value !== null && 'b64' in value;

function withLength(head: TensorHead, value: unknown): readonly Buffer[] {
  const b64 = typeof value === 'string' ? undefined : file.safeParse(value).data?.b64;
  if (typeof value !== 'string' && b64 === undefined)
    throw badTensor(head, 'has texts or files in base64, and other values');
  const bytes = b64 === undefined ? Buffer.from(String(value)) : Buffer.from(b64, 'base64');
  return [Buffer.from(Uint32Array.of(bytes.length).buffer), bytes];
}

/** The elements as JSON has them. */
export function valuesOf({ datatype, bytes }: Tensor): readonly unknown[] {
  if (datatype === 'BYTES')
    return (boundsOfStrings(bytes) ?? []).slice(1).map((end, at, ends) => {
      const one = bytes.subarray((ends[at - 1] ?? 0) + 4, end);
      return isUtf8(one) ? one.toString() : { b64: one.toString('base64') };
    });
  // The copy is aligned.
  const array: ArrayLike<number | bigint> = new ARRAYS[datatype](new Uint8Array(bytes).buffer);
  return Array.from(array, (value) =>
    datatype === 'BOOL' ? value !== 0 : typeof value === 'bigint' ? ofLong(value) : value,
  );
}

/** A code that a number would round stays whole as a text. */
const ofLong = (value: bigint): number | string => (Number.isSafeInteger(Number(value)) ? Number(value) : `${value}`);

export function nested(flat: readonly unknown[], [length = 0, ...inner]: readonly number[]): readonly unknown[] {
  if (inner.length === 0) return flat;
  const size = flat.length / length;
  return Array.from({ length }, (_, at) => nested(flat.slice(at * size, (at + 1) * size), inner));
}

/** The tensor of nested lists. JSON has one type of number, which is float64. The code chooses theirs. @throws BadInputError */
export function tensorOfLists(name: string, lists: readonly unknown[]): Tensor {
  const shape: number[] = [];
  for (let first: unknown = lists; Array.isArray(first) && shape.length < MAX_DIMENSIONS; first = first[0])
    shape.push(first.length);
  const values: unknown[] = [];
  const add = (value: unknown, depth: number): void => {
    if ((Array.isArray(value) ? value.length : undefined) !== shape[depth])
      throw badTensor({ name }, `has lists of different lengths, or more than ${MAX_DIMENSIONS} dimensions`);
    if (Array.isArray(value)) for (const one of value) add(one, depth + 1);
    else values.push(value);
  };
  add(lists, 0);
  const first = values.find((value) => value !== null) ?? 0;
  const isFlags = typeof first === 'boolean' && values.every((value) => typeof value === 'boolean');
  const isNumbers = typeof first === 'number' || typeof first === 'boolean';
  const tensor = packed({ name, shape, datatype: isFlags ? 'BOOL' : isNumbers ? 'FP64' : 'BYTES' }, values);
  if (isNumbers) for (const value of values) checkNumber(tensor, Math.abs(Number(value)));
  return tensor;
}

function checkNumber(head: TensorHead, size: number): void {
  if (Math.fround(size) === Number.POSITIVE_INFINITY)
    throw badTensor(head, 'has a number that is out of range for FP32');
  // It may be an id or a time of 64 bits, which reading the JSON has rounded.
  if (size > Number.MAX_SAFE_INTEGER && size <= 2 ** 64)
    throw badTensor(
      head,
      'has a number between 2^53 and 2^64, which JSON may have rounded. Send it as a text, or as a binary tensor',
    );
}

/** Typed tensors within a JSON body, which is how validators pass them on. */
export const encodedTensors = z
  .array(tensorHead.extend({ b64: z.string() }))
  .min(1)
  .max(4096);
export const encodeTensors = (tensors: readonly Tensor[]): z.output<typeof encodedTensors> =>
  tensors.map(({ name, datatype, shape, bytes }) => ({ name, datatype, shape, b64: bytes.toString('base64') }));
export const decodeTensors = (tensors: z.output<typeof encodedTensors>): readonly Tensor[] =>
  tensors.map(({ b64, ...head }) => ({ ...head, bytes: Buffer.from(b64, 'base64') }));
