import { elementsOf } from '../../lib/codec/index.ts';
import { openStoredFile, type StoredFile } from '../../lib/disk/index.ts';

/** Bytes per element. */
export const FLOAT_BYTES = { float32: 4, float16: 2, bfloat16: 2 } as const;
export type FloatType = keyof typeof FLOAT_BYTES;

/** A tensor in a file: row-major and little-endian. It need not be aligned. */
export interface StoredTensor {
  readonly name: string;
  readonly dtype: FloatType;
  readonly shape: readonly number[];
  /** It may exist only as chunks, which the functions here read and check. */
  readonly file: string;
  /** Position of its first byte. */
  readonly offset: number;
}

export { elementsOf };

/** Reads the elements `[from, to)`, by default all, as float32. */
export function readFloats(tensor: StoredTensor, from = 0, to = elementsOf(tensor.shape)): Float32Array {
  return withFile(tensor, (file) => read(file, tensor, from, to));
}

/** Fills `into` with the stored bytes, from the tensor's byte `from` on. */
export function readBytes(tensor: StoredTensor, from: number, into: Uint8Array): void {
  withFile(tensor, (file) => fill(file, tensor, from, into));
}

/** Reads all elements as float32, this many at a time. A piece may be overwritten by the next. */
export function* readPieces(tensor: StoredTensor, elements: number): Iterable<Float32Array> {
  const length = elementsOf(tensor.shape);
  const memory = new Uint8Array(Math.min(elements, length) * FLOAT_BYTES[tensor.dtype]);
  for (let from = 0; from < length; from += elements)
    yield withFile(tensor, (file) => read(file, tensor, from, Math.min(from + elements, length), memory));
}

/** Reads these rows of a matrix as float32. @throws RangeError for a row that it does not have */
export function readRows(tensor: StoredTensor, rows: Int32Array): Float32Array {
  const [count = 0, width = 1] = tensor.shape;
  const values = new Float32Array(rows.length * width);
  withFile(tensor, (file) => {
    // In this order, each chunk is checked once.
    for (const [at, row] of [...rows.entries()].sort(([, a], [, b]) => a - b)) {
      if (row < 0 || row >= count) throw new RangeError(`${tensor.name} has no row ${row}`);
      values.set(read(file, tensor, row * width, (row + 1) * width), at * width);
    }
  });
  return values;
}

function withFile<T>({ file }: StoredTensor, use: (file: StoredFile) => T): T {
  using opened = openStoredFile(file);
  return use(opened);
}

function fill(opened: StoredFile, { name, file, offset }: StoredTensor, from: number, into: Uint8Array): void {
  if (opened.read(offset + from, into) < into.length) throw new RangeError(`${file} ends inside the tensor ${name}`);
}

function read(file: StoredFile, tensor: StoredTensor, from: number, to: number, memory?: Uint8Array): Float32Array {
  const { dtype } = tensor;
  const length = to - from;
  const bytes = memory?.subarray(0, length * FLOAT_BYTES[dtype]) ?? new Uint8Array(length * FLOAT_BYTES[dtype]);
  fill(file, tensor, from * FLOAT_BYTES[dtype], bytes);
  return toFloat32(bytes, dtype);
}

/** @param bytes must begin at the start of their buffer. For float32, the result shares it */
export function toFloat32(bytes: Uint8Array, dtype: FloatType): Float32Array {
  const length = bytes.length / FLOAT_BYTES[dtype];
  if (dtype === 'float32') return new Float32Array(bytes.buffer, 0, length);
  if (dtype === 'float16') return new Float32Array(new Float16Array(bytes.buffer, 0, length));
  // A bfloat16 is the upper half of a float32.
  const wide = new Uint32Array(new Uint16Array(bytes.buffer, 0, length));
  for (let at = 0; at < wide.length; at++) wide[at] = (wide[at] ?? 0) << 16;
  return new Float32Array(wide.buffer);
}
