import { createHash } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  CHECKSUM_BYTES,
  inBlocks,
  isInChunks,
  isVolumeFull,
  namesIn,
  realDisk,
  VolumeFullError,
} from '../../../lib/disk/index.ts';
import type { Quantization } from '../graph.ts';
import { elementsOf, FLOAT_BYTES, readBytes, readPieces, type StoredTensor } from '../stored-tensor.ts';
import { fileBytesOf, formatOf } from './matrix-format.ts';
import { type Write, writeHadamardInt8, writeInt4, writeInt8 } from './quantize-matrix.ts';
import type { WeightCache } from './weight-cache.ts';

/** Elements that are converted to float32 at a time. */
const PIECE = 2 ** 18;
/** The matrices of GPT-2, which have a row for each input. */
const TRANSPOSED = /\.c_(attn|proj|fc)\./;

const isMappable = ({ dtype, offset }: Pick<StoredTensor, 'dtype' | 'offset'>): boolean =>
  dtype === 'float32' && offset % 4 === 0;

const onDisk = (bytes: number): number => inBlocks(bytes + CHECKSUM_BYTES);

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
  const quantized = [...new Set(formats.map(fileBytesOf))].reduce((sum, bytes) => sum + onDisk(bytes), 0);
  const table = use.isInChunks && use.isTable && dtype !== 'float32' ? onDisk(elements * FLOAT_BYTES[dtype]) : 0;
  return quantized + table + (isOnlyQuantized || (isMappable(tensor) && !use.isInChunks) ? 0 : onDisk(4 * elements));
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
export async function asStored(tensor: StoredTensor, cache: WeightCache): Promise<StoredTensor> {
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
export async function asFloat32(tensor: StoredTensor, cache: WeightCache): Promise<StoredTensor> {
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
export function asInt8(
  tensor: StoredTensor,
  cache: WeightCache,
  isTransposed: boolean,
  blockSize: number,
): Promise<string> {
  const variant = variantOf(isTransposed, blockSize);
  return writeOnce(tensor, cache, `int8-${variant}`, async (write) => {
    // A decoder that moves from the CPU to a GPU changes its form, and the volume may have no room for both.
    await rm(pathOf(tensor, cache.folder, `int8-hadamard-${variant}`), { force: true });
    await writeInt8({ tensor, isTransposed, blockSize }, write);
  });
}

/** Like `asInt8`, with `int4Parts`. */
export function asInt4(
  tensor: StoredTensor,
  cache: WeightCache,
  isTransposed: boolean,
  blockSize: number,
): Promise<string> {
  const form = `int4-${variantOf(isTransposed, blockSize)}`;
  return writeOnce(tensor, cache, form, (write) => writeInt4({ tensor, isTransposed, blockSize }, write));
}

/** Like `asInt8`, with `hadamardParts`. It is no larger. */
export function asHadamardInt8(
  tensor: StoredTensor,
  cache: WeightCache,
  isTransposed: boolean,
  blockSize: number,
): Promise<string> {
  const variant = variantOf(isTransposed, blockSize);
  return writeOnce(tensor, cache, `int8-hadamard-signed-${variant}`, async (write) => {
    // The volume may have no room for the copy of release 0.3.0 too, which writes it again after a rollback.
    await rm(pathOf(tensor, cache.folder, `int8-${variant}`), { force: true });
    await writeHadamardInt8({ tensor, isTransposed, blockSize }, write);
  });
}

const pathOf = ({ file, offset }: Pick<StoredTensor, 'file' | 'offset'>, cache: string, form: string): string =>
  join(cache, `${createHash('sha256').update(`${offset} ${file}`).digest('hex').slice(0, 32)}.${form}`);

/** `writeOnce` for a file that is written from start to end. */
function convertOnce(
  tensor: StoredTensor,
  cache: WeightCache,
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

async function writeOnce(
  tensor: StoredTensor,
  cache: WeightCache,
  form: string,
  fill: (write: Write) => Promise<void>,
): Promise<string> {
  const file = pathOf(tensor, cache.folder, form);
  await cache.provide(file, fill).catch((cause: unknown) => {
    throw isVolumeFull(cause) ? new VolumeFullError(cache.folder, 4 * elementsOf(tensor.shape), { cause }) : cause;
  });
  return file;
}
