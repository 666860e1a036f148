import { createHash, randomUUID } from 'node:crypto';
import { existsSync, renameSync } from 'node:fs';
import { mkdir, open, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { inBlocks, isInChunks, isVolumeFull, namesIn, realDisk, VolumeFullError } from '../../disk/index.ts';
import { elementsOf, FLOAT_BYTES, readBytes, readPieces, readTransposed, type StoredTensor } from '../stored-tensor.ts';
import { quantizeRows } from './hadamard-int8.ts';

/** Numbers of consecutive 8-bit weights that may share one scale. The larger is faster, and needs less memory. */
const BLOCK_SIZES = [64, 32] as const;
/** Elements that are converted at a time. */
const PIECE = 4096 * BLOCK_SIZES[0];
/** Rows that `asHadamardInt8` converts at a time. They are transposed, and so must fit into the processor's cache. */
const PIECE_ROWS = 16;
/** After this many rows, the other work of the thread has a turn. */
const TURN_ROWS = 64 * PIECE_ROWS;

/** Undefined if a matrix with this number of inputs cannot be quantized. */
export const blockSizeOf = (inputs: number): number | undefined => BLOCK_SIZES.find((size) => inputs % size === 0);

const isMappable = ({ dtype, offset }: Pick<StoredTensor, 'dtype' | 'offset'>): boolean =>
  dtype === 'float32' && offset % 4 === 0;

/** The most that the converted copies of a tensor take on disk. @param use how graphs are loaded, and whether they gather its rows */
export function convertedBytes(
  tensor: Pick<StoredTensor, 'dtype' | 'shape' | 'offset'>,
  use: { readonly float32: boolean; readonly int8: boolean; readonly isTable: boolean; readonly isInChunks?: boolean },
): number {
  const { dtype, shape } = tensor;
  const elements = elementsOf(shape);
  const mayBeInt8 = use.int8 && shape.length === 2;
  const isOnlyInt8 =
    mayBeInt8 && !use.float32 && !(use.isTable && dtype === 'float32') && shape.every((side) => blockSizeOf(side));
  const int8 = mayBeInt8 ? inBlocks(elements * (1 + 4 / BLOCK_SIZES[1])) : 0;
  const table = use.isInChunks && use.isTable && dtype !== 'float32' ? inBlocks(elements * FLOAT_BYTES[dtype]) : 0;
  return int8 + table + (isOnlyInt8 || (isMappable(tensor) && !use.isInChunks) ? 0 : inBlocks(4 * elements));
}

/** Deletes the files that threads were writing when they were killed. No thread may use the folder meanwhile. */
export async function removeUnfinished(cache: string): Promise<void> {
  for (const name of await namesIn(realDisk, cache))
    if (name.split('.').length > 2) await rm(join(cache, name), { force: true });
}

/** Deletes all converted copies of these tensors. Sessions that have loaded them go on. */
export async function removeConverted(
  cache: string,
  tensors: readonly Pick<StoredTensor, 'file' | 'offset'>[],
): Promise<void> {
  if (tensors.length === 0) return;
  const stems = new Set(tensors.map((tensor) => pathOf(tensor, cache, '')));
  for (const name of await namesIn(realDisk, cache))
    if (stems.has(join(cache, name.slice(0, name.lastIndexOf('.') + 1)))) await rm(join(cache, name), { force: true });
}

/** The tensor itself if its file can be mapped, else a copy of the same type. @throws VolumeFullError */
export async function asStored(tensor: StoredTensor, cache: string): Promise<StoredTensor> {
  if (!isInChunks(tensor.file)) return tensor;
  const file = await convertOnce(tensor, cache, tensor.dtype, function* () {
    const bytes = elementsOf(tensor.shape) * FLOAT_BYTES[tensor.dtype];
    const memory = new Uint8Array(Math.min(bytes, 2 ** 20));
    for (let from = 0; from < bytes; from += memory.length) {
      const piece = memory.subarray(0, bytes - from);
      readBytes(tensor, from, piece);
      yield piece;
    }
  });
  return { ...tensor, file, offset: 0 };
}

/** The tensor itself if it is aligned float32 in a whole file, else such a copy. @throws VolumeFullError */
export async function asFloat32(tensor: StoredTensor, cache: string): Promise<StoredTensor> {
  if (isMappable(tensor)) return asStored(tensor, cache);
  const file = await convertOnce(tensor, cache, 'float32', () => readPieces(tensor, PIECE));
  return { ...tensor, dtype: 'float32', file, offset: 0 };
}

/**
 * A file with a matrix of one row for each output, quantized symmetrically in blocks: a byte for each weight, with 128 for zero, and
 * then a float32 scale for each block.
 * @param isTransposed whether the stored matrix has one row for each input
 * @throws VolumeFullError
 */
export function asInt8(tensor: StoredTensor, cache: string, isTransposed: boolean, blockSize: number): Promise<string> {
  return convertOnce(tensor, cache, `int8-${blockSize}${isTransposed ? '-transposed' : ''}`, function* () {
    const scales = new Float32Array(elementsOf(tensor.shape) / blockSize);
    let block = 0;
    for (const piece of isTransposed ? [readTransposed(tensor)] : readPieces(tensor, PIECE)) {
      yield quantize(piece, scales.subarray(block), blockSize);
      block += piece.length / blockSize;
    }
    yield scales;
  });
}

function quantize(values: Float32Array, scales: Float32Array, blockSize: number): Uint8Array {
  const bytes = new Uint8Array(values.length);
  for (let from = 0; from < values.length; from += blockSize) {
    let largest = 1e-20;
    for (let at = from; at < from + blockSize; at++) largest = Math.max(largest, Math.abs(values[at] ?? 0));
    scales[from / blockSize] = largest / 127;
    for (let at = from; at < from + blockSize; at++) bytes[at] = ((values[at] ?? 0) * 127) / largest + 128.5;
  }
  return bytes;
}

/** Like `asInt8`, but the file has the bytes of an Int8Matrix, and then its scales. It is no larger. */
export function asHadamardInt8(
  tensor: StoredTensor,
  cache: string,
  isTransposed: boolean,
  blockSize: number,
): Promise<string> {
  const variant = `${blockSize}${isTransposed ? '-transposed' : ''}`;
  return convertOnce(tensor, cache, `int8-hadamard-${variant}`, async function* () {
    // The volume may have no room for the copy of release 0.3.0 too, which writes it again after a rollback.
    await rm(pathOf(tensor, cache, `int8-${variant}`), { force: true });
    const [outputs = 0, inputs = 0] = isTransposed ? tensor.shape.toReversed() : tensor.shape;
    const matrix = { bytes: new Uint8Array(inputs * outputs), scales: new Float32Array(outputs) };
    let done = 0;
    for (const rows of isTransposed ? [readTransposed(tensor)] : readPieces(tensor, PIECE_ROWS * inputs)) {
      quantizeRows(rows, done, matrix, blockSize);
      done += rows.length / inputs;
      if (done % TURN_ROWS === 0) await nextTurn();
    }
    yield* [matrix.bytes, matrix.scales];
    matrix.bytes.buffer.transfer(0);
  });
}

const pathOf = ({ file, offset }: Pick<StoredTensor, 'file' | 'offset'>, cache: string, form: string): string =>
  join(cache, `${createHash('sha256').update(`${offset} ${file}`).digest('hex').slice(0, 32)}.${form}`);

/** Several threads may convert a tensor at once, so each writes a file of its own, and renames it. */
async function convertOnce(
  tensor: StoredTensor,
  cache: string,
  form: string,
  pieces: () => Iterable<Float32Array | Uint8Array> | AsyncIterable<Float32Array | Uint8Array>,
): Promise<string> {
  const converted = pathOf(tensor, cache, form);
  if (existsSync(converted)) return converted;
  const partial = `${converted}.${randomUUID()}`;
  try {
    await mkdir(cache, { recursive: true });
    await using handle = await open(partial, 'wx');
    for await (const { buffer, byteOffset, byteLength } of pieces())
      await handle.writeFile(new Uint8Array(buffer, byteOffset, byteLength));
    await handle.datasync();
    // A file that another thread has mapped would keep its space after it was replaced.
    if (!existsSync(converted)) renameSync(partial, converted);
  } catch (error) {
    // Another thread may have finished first, and deleted this one's file.
    if (!existsSync(converted))
      throw isVolumeFull(error) ? new VolumeFullError(cache, 4 * elementsOf(tensor.shape), { cause: error }) : error;
  } finally {
    await rm(partial, { force: true });
  }
  // A thread that was ended has left its file behind.
  for (const name of await namesIn(realDisk, cache))
    if (name.startsWith(`${basename(converted)}.`)) await rm(join(cache, name), { force: true });
  return converted;
}
