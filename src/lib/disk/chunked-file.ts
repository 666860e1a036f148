import { hash } from 'node:crypto';
import { closeSync, openSync, readFileSync, readSync, statSync, utimesSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { errorCode } from './disk.ts';

/** Tensors are not read in the order of their file, and neighbours share a chunk. */
const CACHED_CHUNKS = 8;
const DIGEST_LENGTH = 64;

/** The bytes `[offset, offset + bytes)` of a file are at `at` in the chunk with this file name and this hash, in hex. */
export type ChunkPart = readonly [offset: number, bytes: number, name: string, sha256: string, at: number];

/** Stands in for a file whose bytes are in chunks. Only the chunks that are read have to exist. */
export interface ChunkIndex {
  /** The folder of the chunks, relative to that of the file. */
  readonly folder: string;
  readonly chunkBytes: number;
  /** In the order of the file, without gaps. */
  readonly parts: readonly ChunkPart[];
}

/** When thrown, a chunk or the index is missing or damaged. The time of the index was changed, which asks its owner for a repair. */
export class DamagedChunkError extends Error {
  override readonly name = 'DamagedChunkError';
}

/** Where the index of a file is. */
export const indexPathOf = (file: string): string => `${file}~chunks`;

/** JSON after its hash. */
export function encodeChunkIndex(index: ChunkIndex): Uint8Array {
  const json = JSON.stringify(index);
  return Buffer.from(hash('sha256', json) + json);
}

let lastIndex: { readonly key: string; readonly index: ChunkIndex } | undefined;
/** Checked chunks by their hash, the oldest first. */
const checked = new Map<string, Uint8Array>();

/** Undefined if the file has none. @throws DamagedChunkError */
export function readChunkIndex(file: string): ChunkIndex | undefined {
  const stats = statSync(indexPathOf(file), { throwIfNoEntry: false });
  if (stats === undefined) return undefined;
  const key = `${stats.ino} ${stats.mtimeMs} ${file}`;
  if (lastIndex?.key !== key) {
    const text = readFileSync(indexPathOf(file), 'utf8');
    const json = text.slice(DIGEST_LENGTH);
    if (!text.startsWith(hash('sha256', json))) throw damaged(file, 'The index');
    lastIndex = { key, index: JSON.parse(json) as ChunkIndex };
  }
  return lastIndex.index;
}

/** Reads as much as one chunk has, after checking its hash. @returns the number of bytes, 0 at the end @throws DamagedChunkError */
export function readFromChunk(file: string, index: ChunkIndex, position: number, into: Uint8Array): number {
  const part = partAt(index.parts, position);
  if (part === undefined) return 0;
  const [offset, bytes, name, sha256, at] = part;
  const chunk = checked.get(sha256) ?? load(resolve(dirname(file), index.folder, name), sha256, index.chunkBytes);
  if (chunk === undefined) throw damaged(file, `The chunk ${name}`);
  checked.delete(sha256);
  checked.set(sha256, chunk);
  const found = chunk.subarray(at + position - offset, at + bytes).subarray(0, into.length);
  into.set(found);
  return found.length;
}

function partAt(parts: readonly ChunkPart[], position: number): ChunkPart | undefined {
  let low = 0;
  for (let high = parts.length; low < high; ) {
    const middle = (low + high) >>> 1;
    const [offset = 0, bytes = 0] = parts[middle] ?? [];
    if (offset + bytes <= position) low = middle + 1;
    else high = middle;
  }
  return parts[low];
}

function load(path: string, sha256: string, chunkBytes: number): Uint8Array | undefined {
  const memory = freeMemory(chunkBytes);
  let descriptor: number | undefined;
  try {
    descriptor = openSync(path, 'r');
    let length = 0;
    for (let count = -1; count !== 0; length += count)
      count = readSync(descriptor, memory, length, memory.length - length, length);
    const chunk = memory.subarray(0, length);
    return hash('sha256', chunk) === sha256 ? chunk : undefined;
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return undefined;
    throw error;
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}

/** New memory for each of many chunks would make V8 collect its whole heap often. */
function freeMemory(bytes: number): Uint8Array {
  const [oldest] = checked;
  if (oldest === undefined || checked.size < CACHED_CHUNKS) return new Uint8Array(bytes);
  const [sha256, { buffer }] = oldest;
  checked.delete(sha256);
  return buffer.byteLength === bytes ? new Uint8Array(buffer) : new Uint8Array(bytes);
}

function damaged(file: string, what: string): DamagedChunkError {
  // This reaches the owner from any thread, and also on a full volume.
  const { atimeMs, mtimeMs } = statSync(indexPathOf(file));
  utimesSync(indexPathOf(file), atimeMs / 1000, mtimeMs / 1000 + 1);
  return new DamagedChunkError(
    `${what} of ${basename(file)} is missing or damaged on this validator, which repairs it. If this happens again, check the disk.`,
  );
}
