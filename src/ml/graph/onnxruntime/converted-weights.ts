import { createHash, randomUUID } from 'node:crypto';
import { existsSync, renameSync, writeSync } from 'node:fs';
import { mkdir, open, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { inBlocks, isInChunks, isVolumeFull, namesIn, realDisk, VolumeFullError } from '../../../lib/disk/index.ts';
import { heartbeat } from '../../../lib/threads/index.ts';
import type { Quantization } from '../graph.ts';
import { elementsOf, FLOAT_BYTES, readBytes, readPieces, type StoredTensor } from '../stored-tensor.ts';
import { fileBytesOf, formatOf } from './matrix-format.ts';
import { type Write, writeHadamardInt8, writeInt4, writeInt8 } from './quantize-matrix.ts';

/** Elements that are converted to float32 at a time. */
const PIECE = 2 ** 18;
/** The matrices of GPT-2, which have a row for each input. */
const TRANSPOSED = /\.c_(attn|proj|fc)\./;

const isMappable = ({ dtype, offset }: Pick<StoredTensor, 'dtype' | 'offset'>): boolean =>
  dtype === 'float32' && offset % 4 === 0;

/** The most that the converted copies of a tensor take on disk. @param use how graphs are loaded, and whether they gather its rows */
export function convertedBytes(
  tensor: Omit<StoredTensor, 'file'>,
  use: Readonly<Partial<Record<Quantization | 'float32' | 'isTable' | 'isInChunks', boolean>>>,
): number {
  const { name, dtype, shape } = tensor;
  const elements = elementsOf(shape);
  const formats = (['int8', 'int4'] as const).flatMap(
    (quantize) => (use[quantize] && formatOf(tensor, TRANSPOSED.test(name), quantize)) || [],
  );
  const isOnlyQuantized = formats.length > 0 && !use.float32 && !(use.isTable && dtype === 'float32');
  // Both settings share the file of a matrix that keeps 8 bits.
  const quantized = [...new Set(formats.map(fileBytesOf))].reduce((sum, bytes) => sum + inBlocks(bytes), 0);
  const table = use.isInChunks && use.isTable && dtype !== 'float32' ? inBlocks(elements * FLOAT_BYTES[dtype]) : 0;
  return quantized + table + (isOnlyQuantized || (isMappable(tensor) && !use.isInChunks) ? 0 : inBlocks(4 * elements));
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

const variantOf = (isTransposed: boolean, blockSize: number): string =>
  `${blockSize}${isTransposed ? '-transposed' : ''}`;

/**
 * A file with the `int8Parts` of a matrix.
 * @param isTransposed whether the stored matrix has one row for each input
 * @throws VolumeFullError
 */
export function asInt8(tensor: StoredTensor, cache: string, isTransposed: boolean, blockSize: number): Promise<string> {
  const variant = variantOf(isTransposed, blockSize);
  return writeOnce(tensor, cache, `int8-${variant}`, async (write) => {
    // A decoder that moves from the CPU to a GPU changes its form, and the volume may have no room for both.
    await rm(pathOf(tensor, cache, `int8-hadamard-${variant}`), { force: true });
    await writeInt8({ tensor, isTransposed, blockSize }, write);
  });
}

/** Like `asInt8`, with `int4Parts`. */
export function asInt4(tensor: StoredTensor, cache: string, isTransposed: boolean, blockSize: number): Promise<string> {
  const form = `int4-${variantOf(isTransposed, blockSize)}`;
  return writeOnce(tensor, cache, form, (write) => writeInt4({ tensor, isTransposed, blockSize }, write));
}

/** Like `asInt8`, with `hadamardParts`. It is no larger. */
export function asHadamardInt8(
  tensor: StoredTensor,
  cache: string,
  isTransposed: boolean,
  blockSize: number,
): Promise<string> {
  const variant = variantOf(isTransposed, blockSize);
  return writeOnce(tensor, cache, `int8-hadamard-signed-${variant}`, async (write) => {
    // The volume may have no room for the copy of release 0.3.0 too, which writes it again after a rollback.
    await rm(pathOf(tensor, cache, `int8-${variant}`), { force: true });
    await writeHadamardInt8({ tensor, isTransposed, blockSize }, write);
  });
}

const pathOf = ({ file, offset }: Pick<StoredTensor, 'file' | 'offset'>, cache: string, form: string): string =>
  join(cache, `${createHash('sha256').update(`${offset} ${file}`).digest('hex').slice(0, 32)}.${form}`);

/** `writeOnce` for a file that is written from start to end. */
function convertOnce(
  tensor: StoredTensor,
  cache: string,
  form: string,
  pieces: () => Iterable<Float32Array | Uint8Array>,
): Promise<string> {
  return writeOnce(tensor, cache, form, async (write) => {
    let position = 0;
    for (const piece of pieces()) {
      write(piece, position);
      position += piece.byteLength;
      await nextTurn();
    }
  });
}

/** Several threads may convert a tensor at once, so each writes a file of its own, and renames it. */
async function writeOnce(
  tensor: StoredTensor,
  cache: string,
  form: string,
  fill: (write: Write) => Promise<void>,
): Promise<string> {
  const converted = pathOf(tensor, cache, form);
  if (existsSync(converted)) return converted;
  heartbeat();
  const partial = `${converted}.${randomUUID()}`;
  try {
    await mkdir(cache, { recursive: true });
    await using handle = await open(partial, 'wx');
    await fill((data, position) => {
      for (let at = 0; at < data.byteLength; )
        at += writeSync(handle.fd, data, at, data.byteLength - at, position + at);
    });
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
