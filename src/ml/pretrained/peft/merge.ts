/** Adds an adapter to the weights of its base, as `merge_and_unload` of peft does. */
import { open } from 'node:fs/promises';
import { FLOAT_BYTES, type FloatType, readFloats, toFloat32 } from '../../graph/index.ts';
import { openCheckpoint } from '../checkpoint/index.ts';
import { withWeights } from './fit.ts';
import type { AdaptedModule } from './read.ts';

/** This many weights are in memory at a time. */
const PIECE_WEIGHTS = 2 ** 20;

export interface MergeOptions {
  readonly signal: AbortSignal;
  readonly onProgress?: ((modules: number, of: number) => void) | undefined;
  readonly pieceWeights?: number;
}

/**
 * Changes the files in place, so it needs no room on the disk. They keep their types. After an error, some weights are merged.
 * @returns the share of the adapter's change that was lost. For example, bfloat16 rounds 1 + 0.001 to 1
 * @throws PretrainedError, the disk's error, or the signal's reason
 */
export async function mergeAdapter(
  adapter: readonly AdaptedModule[],
  folder: string,
  { signal, onProgress, pieceWeights = PIECE_WEIGHTS }: MergeOptions,
): Promise<number> {
  const modules = await withWeights(adapter, await openCheckpoint(folder));
  let [wanted, kept] = [0, 0];
  for (const [done, { weight, isConv1D, a, b, rank, outputs, scale }] of modules.entries()) {
    onProgress?.(done, modules.length);
    const [rows = 0, columns = 1] = weight.shape;
    const [left, right] = isConv1D ? [transposed(a, rank), transposed(b, outputs)] : [b, a];
    const step = Math.ceil(pieceWeights / columns);
    await using file = await open(weight.file, 'r+');
    for (let from = 0; from < rows; from += step) {
      signal.throwIfAborted();
      const to = Math.min(rows, from + step);
      const base = readFloats(weight, from * columns, to * columns);
      const piece = base.slice();
      addProduct(piece, left.subarray(from * rank, to * rank), right, rank, scale);
      const bytes = new Uint8Array(narrowed(piece.slice(), weight.dtype).buffer);
      wanted += productOfChanges(base, piece, piece);
      kept += productOfChanges(base, piece, toFloat32(bytes, weight.dtype));
      const position = weight.offset + from * columns * FLOAT_BYTES[weight.dtype];
      for (let at = 0; at < bytes.length; )
        at += (await file.write(bytes, at, bytes.length - at, position + at)).bytesWritten;
    }
  }
  return wanted === 0 ? 0 : 1 - kept / wanted;
}

/** The dot product of a - base and b - base. */
function productOfChanges(base: Float32Array, a: Float32Array, b: Float32Array): number {
  let sum = 0;
  for (let at = 0; at < base.length; at++) {
    const from = base[at] as number;
    sum += ((a[at] as number) - from) * ((b[at] as number) - from);
  }
  return sum;
}

const transposed = (matrix: Float32Array, rows: number): Float32Array =>
  matrix.map((_, at) => matrix[(at % rows) * (matrix.length / rows) + Math.floor(at / rows)] as number);

/** `left` is [rows, rank], and `right` is [rank, columns]. */
function addProduct(into: Float32Array, left: Float32Array, right: Float32Array, rank: number, scale: number): void {
  const columns = right.length / rank;
  const sums = new Float64Array(columns);
  for (let row = 0; row < left.length / rank; row++) {
    sums.set(into.subarray(row * columns, (row + 1) * columns));
    for (let k = 0; k < rank; k++) {
      const factor = scale * (left[row * rank + k] as number);
      const line = right.subarray(k * columns, (k + 1) * columns);
      for (let at = 0; at < line.length; at++) sums[at] = (sums[at] as number) + factor * (line[at] as number);
    }
    into.set(sums, row * columns);
  }
}

/** Rounds to the nearest number, and ties to the even one. It overwrites `values`. */
function narrowed(values: Float32Array, dtype: FloatType): ArrayBufferView {
  if (dtype !== 'bfloat16') return dtype === 'float32' ? values : new Float16Array(values);
  const bits = new Uint32Array(values.buffer);
  for (let at = 0; at < bits.length; at++) {
    const x = bits[at] as number;
    bits[at] = (x + 0x7fff + ((x >>> 16) & 1)) >>> 16;
  }
  return new Uint16Array(bits);
}
