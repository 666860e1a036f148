import { crc32 } from 'node:zlib';
import { readPieces, readRows, type StoredTensor } from './stored-tensor.ts';

/** Rows that are read at a time. */
const PIECE_ROWS = 256;

/** Reads rows of an embedding table as float32. */
export type TableReader = (rows: Int32Array) => Float32Array;

/**
 * Reads a table now, and returns a reader that throws if a row has changed in the file since. A table stays on disk, where it can be
 * damaged long after its file was checked.
 */
export function checkedTable(table: StoredTensor): TableReader {
  const [count = 0, width = 1] = table.shape;
  const checksumOf = (values: Float32Array, row: number): number =>
    crc32(values.subarray(row * width, (row + 1) * width));
  const checksums = new Uint32Array(count);
  let next = 0;
  for (const piece of readPieces(table, PIECE_ROWS * width))
    for (let row = 0; row * width < piece.length; row++) checksums[next++] = checksumOf(piece, row);
  return (rows) => {
    const values = readRows(table, rows);
    if (rows.every((row, at) => checksumOf(values, at) === checksums[row])) return values;
    throw new Error(`${table.name} has changed in ${table.file}. Restart the pod, which repairs the file.`);
  };
}
