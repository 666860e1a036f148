import { closeSync, existsSync, fstatSync, openSync, readSync } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { indexPathOf, readChunkIndex, readFromChunk } from './chunked-file.ts';

const STREAM_BYTES = 1024 * 1024;

/** An open file, which is either whole or in chunks. */
export interface StoredFile extends Disposable {
  readonly bytes: number;
  /** @returns the number of bytes, which fill `into` unless the file ends @throws DamagedChunkError, or the disk's error */
  read(position: number, into: Uint8Array): number;
}

/** Whether a file exists only as chunks, so that it cannot be mapped into memory. */
export const isInChunks = (file: string): boolean => !existsSync(file) && existsSync(indexPathOf(file));

/** @throws DamagedChunkError, or the disk's error */
export function openStoredFile(file: string): StoredFile {
  const index = existsSync(file) ? undefined : readChunkIndex(file);
  if (index !== undefined) {
    const [offset = 0, bytes = 0] = index.parts.at(-1) ?? [];
    const read = filling((position, into) => readFromChunk(file, index, position, into));
    return { bytes: offset + bytes, read, [Symbol.dispose]: () => undefined };
  }
  const descriptor = openSync(file, 'r');
  return {
    get bytes() {
      return fstatSync(descriptor).size;
    },
    read: filling((position, into) => readSync(descriptor, into, 0, into.length, position)),
    [Symbol.dispose]: () => closeSync(descriptor),
  };
}

/** Bytes that are read like a file. */
export function openInMemory(bytes: Uint8Array): StoredFile {
  const read: StoredFile['read'] = (position, into) => {
    const part = bytes.subarray(position, position + into.length);
    into.set(part);
    return part.length;
  };
  return { bytes: bytes.length, read, [Symbol.dispose]: () => undefined };
}

/** The content of a file that is whole or in chunks. @throws DamagedChunkError, or the disk's error */
export async function* streamFile(file: string): AsyncIterable<Uint8Array> {
  using opened = openStoredFile(file);
  for (let position = 0; position < opened.bytes; position += STREAM_BYTES) {
    const part = new Uint8Array(Math.min(STREAM_BYTES, opened.bytes - position));
    yield part.subarray(0, opened.read(position, part));
    await nextTurn();
  }
}

function filling(readSome: StoredFile['read']): StoredFile['read'] {
  return (position, into) => {
    let done = 0;
    for (let count = -1; count !== 0 && done < into.length; done += count)
      count = readSome(position + done, into.subarray(done));
    return done;
  };
}
