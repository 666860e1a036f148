import type { Dataset } from './dataset.ts';
import { rowsWhere, withTemporary } from './row-arrays.ts';
import type { Rows } from './split.ts';

/** By default this share of the training rows is held out for validation, */
const DEFAULT_SHARE = 0.1;
/** but at most this many: more rows make the comparison of versions slower, and hardly more reliable. */
export const MAX_DEFAULT_VALIDATION_ROWS = 2000;
/** Rows that are read at once. */
const READ_ROWS = 256;
/** Number of counters for equal rows. A power of two. */
const COUNTERS = 1 << 20;

/** Default number of validation rows among this many rows that are not test rows. */
export const defaultValidationRows = (rows: number): number =>
  Math.min(MAX_DEFAULT_VALIDATION_ROWS, Math.max(1, Math.round(rows * DEFAULT_SHARE)), rows - 1);

/**
 * Holds out `count` of the training rows for validation: those with the lowest hash of their features. It belongs to the split
 * by position, and must stay that of release 0.3.0. Equal rows get different hashes.
 * @returns both parts, in the order of `train`
 */
export function holdOut(
  table: Dataset,
  train: Rows,
  count: number,
  seed: number,
): { readonly train: Rows; readonly validation: Rows } {
  if (count === 0) return { train, validation: new Int32Array() };
  const hashes = hashesOf(table, seed);
  const ofTrain = new Uint32Array(train.length).map((_, at) => hashes[train[at] as number] as number);
  const limit = withTemporary(ofTrain, (all) => all.sort()[count - 1] ?? 0);
  const isHeldOut = (row: number): boolean => (hashes[row] as number) <= limit;
  return { train: rowsWhere(train, (row) => !isHeldOut(row)), validation: rowsWhere(train, isHeldOut) };
}

function hashesOf(table: Dataset, seed: number): Uint32Array {
  const repeats = new Uint32Array(COUNTERS);
  const contents = table.identities?.map((identity) => mix(seed, identity)) ?? contentHashes(table, seed);
  return new Uint32Array(contents.buffer).map((hash) => {
    const counter = hash & (COUNTERS - 1);
    const before = repeats[counter] as number;
    repeats[counter] = before + 1;
    return mix(mix(hash, before), 0);
  });
}

/** `Dataset.identities` for a table that is computed from this one. */
export const identitiesOf = (table: Dataset): Int32Array => contentHashes(table, 0);

function contentHashes(table: Dataset, seed: number): Int32Array {
  const { rows, columns } = table;
  const hashes = new Int32Array(rows);
  for (let start = 0; start < rows; start += READ_ROWS) {
    const length = Math.min(READ_ROWS, rows - start);
    const features = table.read(Int32Array.from({ length }, (_, i) => start + i));
    const bits = new Int32Array(features.buffer, features.byteOffset, features.length);
    for (let row = 0; row < length; row++) {
      let hash = seed;
      for (let at = row * columns; at < (row + 1) * columns; at++) hash = mix(hash, bits[at] as number);
      hashes[start + row] = hash;
    }
  }
  return hashes;
}

/** Adds 32 bits to a hash. The constants are those of MurmurHash3's finalizer. */
export function mix(hash: number, bits: number): number {
  let mixed = (hash + 0x9e3779b9) ^ bits;
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return mixed ^ (mixed >>> 16);
}
