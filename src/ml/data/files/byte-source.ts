import { readSync } from 'node:fs';
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { errorMessage } from '../../../lib/base/index.ts';
import { DataError } from '../errors.ts';
import { fromData, type SafeText, safe } from '../safe-text.ts';
import { type DataLimits, sizeText, unpackedLimit } from './limits.ts';
import type { OnDataProgress } from './progress.ts';

const CHUNK_BYTES = 256 * 1024;

/** A file with random access, in memory or on disk. */
export interface ByteSource {
  /** Name of the file, for messages. */
  readonly name: SafeText;
  readonly size: number;
  /** Size of the archive, if the file was unpacked from one. */
  readonly archiveSize?: number;
  /** Descriptor of the open file, if the bytes are on disk. */
  readonly descriptor?: number;
  /** The whole content, if it is in memory. */
  readonly memory?: Buffer;
  /** Reads `length` bytes from `offset` on; fewer only at the end. */
  read(offset: number, length: number): Buffer;
  /** To be called with the current position by code that reads `descriptor` or `memory` directly. */
  readonly onRead?: (position: number) => void;
}

export function memorySource(name: SafeText, bytes: Uint8Array): ByteSource {
  const memory = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return {
    name,
    size: memory.length,
    memory,
    read: (offset, length) => memory.subarray(offset, offset + length),
  };
}

/** The same source, but reports how far it has been read. */
export function watchedSource(source: ByteSource, onProgress: OnDataProgress | undefined): ByteSource {
  if (onProgress === undefined) return source;
  const { name: file, size: of } = source;
  const onRead = (bytes: number): void => onProgress({ file, step: 'reading', bytes: Math.min(bytes, of), of });
  return {
    ...source,
    onRead,
    read(offset, length) {
      onRead(offset + length);
      return source.read(offset, length);
    },
  };
}

/** @param descriptor an open file, which the caller closes after the source was used */
export function diskSource(name: SafeText, descriptor: number, size: number): ByteSource {
  return {
    name,
    size,
    descriptor,
    read(offset, length) {
      const wanted = Math.max(0, Math.min(length, size - offset));
      const bytes = Buffer.allocUnsafe(wanted);
      return bytes.subarray(0, readFully(descriptor, bytes, offset));
    },
  };
}

/** Fills `into` from a file. @returns number of bytes read */
export function readFully(descriptor: number, into: Uint8Array, position: number): number {
  let filled = 0;
  while (filled < into.length) {
    const got = readSync(descriptor, into, filled, into.length - filled, position + filled);
    if (got === 0) break;
    filled += got;
  }
  return filled;
}

/** The size from which limits are computed. Packing a file twice does not raise them. */
export const storedSize = ({ size, archiveSize = size }: ByteSource): number => Math.min(size, archiveSize);

export function isGzip(source: ByteSource): boolean {
  const [first, second] = source.read(0, 2);
  return first === 0x1f && second === 0x8b;
}

function* chunksOf(source: ByteSource): Generator<Buffer> {
  for (let at = 0; at < source.size; at += CHUNK_BYTES) yield source.read(at, CHUNK_BYTES);
}

/**
 * The content of a file, unpacked if it is a gzip.
 * @throws DataError: DataTooLarge if it unpacks to more than the limit, DataTruncated for an incomplete gzip
 */
export async function* unpacked(source: ByteSource, limits: DataLimits): AsyncGenerator<Buffer> {
  if (!isGzip(source)) {
    yield* chunksOf(source);
    return;
  }
  const limit = unpackedLimit(storedSize(source), limits);
  let total = 0;
  const gunzip = createGunzip({ chunkSize: CHUNK_BYTES });
  // The loop below throws errors; the callback prevents that pipeline throws them again.
  pipeline(Readable.from(chunksOf(source)), gunzip, () => undefined);
  try {
    for await (const part of gunzip as AsyncIterable<Buffer>) {
      total += part.length;
      if (total > limit) throw unpackedTooLarge(source.name, limit);
      yield part;
    }
  } catch (error) {
    if (error instanceof DataError) throw error;
    const why = errorMessage(error);
    throw new DataError(
      'DataTruncated',
      safe`${source.name} is an incomplete or damaged gzip file (${fromData(why)}). Pack or copy it again.`,
      {
        cause: error,
      },
    );
  } finally {
    gunzip.destroy();
  }
}

/** Collects a stream into one buffer. Only for small content, since there is no limit. */
export async function readAll(parts: AsyncIterable<Buffer>): Promise<Buffer> {
  const held: Buffer[] = [];
  for await (const part of parts) held.push(part);
  return Buffer.concat(held);
}

export function unpackedTooLarge(name: SafeText, limit: number): DataError {
  return new DataError(
    'DataTooLarge',
    safe`${name} unpacks to more than ${sizeText(limit)}, the limit for a file of its size. Use fewer rows, or do not pack it.`,
  );
}

/** Reads a stream in pieces of given sizes, for binary formats. */
export class ByteReader implements AsyncDisposable {
  readonly #parts: AsyncIterator<Buffer>;
  #rest: Buffer = Buffer.alloc(0);

  constructor(parts: AsyncIterable<Buffer>) {
    this.#parts = parts[Symbol.asyncIterator]();
  }

  /** Exactly `length` bytes, or fewer at the end of the stream. Valid until the next call. */
  async take(length: number): Promise<Buffer> {
    if (this.#rest.length >= length) return this.#cut(length);
    const gathered = [this.#rest];
    let size = this.#rest.length;
    while (size < length) {
      const { done, value } = await this.#parts.next();
      if (done === true) break;
      gathered.push(value);
      size += value.length;
    }
    this.#rest = Buffer.concat(gathered);
    return this.#cut(Math.min(length, this.#rest.length));
  }

  /** Skips `length` bytes. @returns false if the stream ends before */
  async skip(length: number): Promise<boolean> {
    for (let left = length; left > 0; ) {
      const { length: got } = await this.take(Math.min(left, CHUNK_BYTES));
      if (got === 0) return false;
      left -= got;
    }
    return true;
  }

  /** Closes the stream without reading the rest. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#parts.return?.(undefined);
  }

  #cut(length: number): Buffer {
    const taken = this.#rest.subarray(0, length);
    this.#rest = this.#rest.subarray(length);
    return taken;
  }
}
