/** Reads a file of float32 weights in the types that a version gives them. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  bytesOfShapes,
  fitsBfloat16,
  isBfloat16,
  narrowInto,
  PIECE_BYTES,
  storedBytesOf,
  type TypedShape,
} from '../../lib/codec/index.ts';
import type { StoredFile } from '../../lib/disk/index.ts';

export type ReadableFile = Pick<StoredFile, 'bytes' | 'read'>;

/** @param wanted the tensors of the file @returns the same, with float32 for each that would lose bits as bfloat16 */
export async function losslessTypes(file: ReadableFile, wanted: readonly TypedShape[]): Promise<readonly TypedShape[]> {
  if (!wanted.some(isBfloat16)) return wanted;
  const memory = new Uint8Array(PIECE_BYTES);
  const typed: TypedShape[] = [];
  for (const { tensor, source } of placesOf(wanted)) {
    const end = source + bytesOfShapes([tensor]);
    let fits = isBfloat16(tensor);
    for (let at = source; fits && at < end; at += PIECE_BYTES) {
      if (at > source) await nextTurn();
      fits = fitsBfloat16(memory.subarray(0, file.read(at, memory.subarray(0, end - at))));
    }
    typed.push({ ...tensor, dtype: fits ? 'bfloat16' : 'float32' });
  }
  return typed;
}

/**
 * Shows the file as the bytes of a version. For example, with 3 numbers in bfloat16 and 1 in float32, its 16 bytes read as 6 + 4.
 * A read must begin and end at even bytes, so that it cuts no bfloat16.
 */
export function typedFile(file: ReadableFile, tensors: readonly TypedShape[]): ReadableFile {
  if (!tensors.some(isBfloat16)) return file;
  const places = placesOf(tensors);
  const bytes = places.at(-1)?.to ?? 0;
  let floats = new Uint8Array();
  const read = (position: number, into: Uint8Array): number => {
    const end = Math.min(bytes, position + into.length);
    if (floats.length < 2 * into.length) floats = new Uint8Array(2 * into.length);
    for (const { tensor, source, from, to } of places) {
      if (to <= position || from >= end) continue;
      const first = Math.max(from, position);
      const part = into.subarray(first - position, Math.min(to, end) - position);
      if (!isBfloat16(tensor)) file.read(source + first - from, part);
      else
        narrowInto(
          part,
          floats.subarray(0, file.read(source + 2 * (first - from), floats.subarray(0, 2 * part.length))),
        );
    }
    return Math.max(0, end - position);
  };
  return { bytes, read };
}

/** Each tensor begins at the byte `source` of the file, and has the bytes `from` and `to` of the version. */
function placesOf(tensors: readonly TypedShape[]): { tensor: TypedShape; source: number; from: number; to: number }[] {
  let [source, from] = [0, 0];
  return tensors.map((tensor) => {
    const place = { tensor, source, from, to: from + storedBytesOf(tensor) };
    [source, from] = [source + bytesOfShapes([tensor]), place.to];
    return place;
  });
}
