import { createHash } from 'node:crypto';
import { type FileHandle, open, unlink } from 'node:fs/promises';
import path from 'node:path';
import { isVolumeFull } from '../../../lib/disk/index.ts';
import { DataError } from '../errors.ts';
import { notData, type SafeText, safe } from '../safe-text.ts';
import { sizeText } from './limits.ts';

/** Where files are stored, and how large they may be. */
export interface StoreOptions {
  /** Folder for files that are too large for memory. */
  readonly scratch: string;
  /** Bytes of the largest file that is accepted. */
  readonly maxBytes: number;
  /** Bytes of the largest file that is kept in memory. */
  readonly memoryBytes: number;
  /** Open files, which the caller closes after use. */
  readonly opened: FileHandle[];
}

/** A file in memory or on disk, and its digest. */
export interface StoredBytes {
  readonly bytes: Uint8Array | { readonly descriptor: number; readonly size: number };
  readonly sha256: string;
}

/**
 * Stores a stream in memory or, above the memory limit, in a scratch file.
 * @param onPart called with the number of bytes so far
 * @throws DataError DataTooLarge
 */
export async function storeBytes(
  parts: AsyncIterable<Uint8Array> | readonly Uint8Array[],
  name: SafeText,
  options: StoreOptions,
  onPart: (bytes: number) => void,
): Promise<StoredBytes> {
  const hash = createHash('sha256');
  let held: Uint8Array[] = [];
  let file: FileHandle | undefined;
  let size = 0;
  for await (const part of parts) {
    size += part.length;
    onPart(size);
    if (size > options.maxBytes) throw tooLarge(name, options.maxBytes);
    hash.update(part);
    held.push(part);
    if (size <= options.memoryBytes) continue;
    file ??= await scratchFile(options);
    for (const each of held) await write(file, each, options.scratch);
    held = [];
  }
  const bytes = file === undefined ? Buffer.concat(held) : { descriptor: file.fd, size };
  return { bytes, sha256: hash.digest('hex') };
}

export function tooLarge(file: SafeText, maxBytes: number): DataError {
  return new DataError('DataTooLarge', safe`${file} is larger than ${sizeText(maxBytes)}, the limit. Use fewer rows.`);
}

/** A file that is unlinked while open, so that its space is freed even if the process is killed. */
async function scratchFile({ scratch, opened }: StoreOptions): Promise<FileHandle> {
  const name = path.join(scratch, `data-${process.pid}-${crypto.randomUUID()}`);
  const handle = await open(name, 'wx+', 0o600);
  opened.push(handle);
  await unlink(name);
  return handle;
}

async function write(file: FileHandle, bytes: Uint8Array, scratch: string): Promise<void> {
  try {
    for (let done = 0; done < bytes.length; ) {
      done += (await file.write(bytes, done, bytes.length - done)).bytesWritten;
    }
  } catch (error) {
    throw isVolumeFull(error) ? scratchFull(scratch, error) : error;
  }
}

export const scratchFull = (scratch: string, cause: unknown): DataError =>
  new DataError(
    'DataTooLarge',
    safe`${notData(scratch)} is too small for the data file. Use fewer rows, or mount a larger volume there (podTemplate).`,
    { cause },
  );
