/** A file or folder of this machine as a stream of bytes, which is the same each time while the data are. */
import { createReadStream, type Stats } from 'node:fs';
import { stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { toError } from '../../lib/base/index.ts';
import { errorCode } from '../../lib/disk/index.ts';
import {
  type ArchivedFile,
  DataError,
  DEFAULT_DATA_LIMITS,
  filesIn,
  isContent,
  notData,
  sizeText,
} from '../../ml/data/index.ts';
import { UPLOAD_CHUNK_BYTES } from '../../network/chunks/index.ts';
import { type CommandError, failed, fileReason, usageError } from '../errors.ts';

const TAR_BLOCK_BYTES = 512;

export interface LocalData {
  readonly path: string;
  /** For a folder with long names, a little less than will be read. */
  readonly bytes: number;
  /** @throws CommandError */
  read(): AsyncGenerator<Uint8Array>;
}

export const changedError = (path: string): CommandError =>
  failed(`${path} has changed during the upload.`, 'Wait until it is written completely, and run the command again.');

/** Checks the size, and reads no content yet. @throws CommandError */
export async function openLocalData(path: string): Promise<LocalData> {
  try {
    const found = await stat(path);
    if (!found.isFile() && !found.isDirectory())
      throw usageError(
        `${path} is neither a file nor a folder.`,
        'Save the data in a file, since they are read twice.',
      );
    const bytes = found.isFile() ? found.size : await tarSize(path);
    checkSize(path, bytes);
    return { path, bytes, read: () => checked(path, found.isFile() ? fileBytes(path, found) : tarBytes(path)) };
  } catch (error) {
    throw explained(path, error);
  }
}

function checkSize(path: string, bytes: number): void {
  const limit = DEFAULT_DATA_LIMITS.fileBytes;
  if (bytes <= limit) return;
  throw usageError(
    `${path} is larger than ${sizeText(limit)}, the limit for an upload.`,
    'Use fewer rows or smaller images, or save a table as Parquet or with gzip.',
  );
}

function explained(path: string, error: unknown): unknown {
  if (error instanceof DataError) return usageError(error.message);
  if (errorCode(error) === undefined) return error;
  return failed(`${path} cannot be read: ${fileReason(error)}.`, 'Check its name and permissions.');
}

async function* checked(path: string, parts: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let bytes = 0;
  try {
    for await (const part of parts) {
      bytes += part.length;
      checkSize(path, bytes);
      yield part;
    }
  } catch (error) {
    throw explained(path, error);
  }
}

async function* fileBytes(path: string, before: Stats): AsyncGenerator<Uint8Array> {
  yield* createReadStream(path, { highWaterMark: UPLOAD_CHUNK_BYTES });
  const after = await stat(path);
  if (after.size !== before.size || after.mtimeMs !== before.mtimeMs) throw changedError(path);
}

/** What validators would read of the folder. Hidden files such as `.env` and `.git` stay on this machine. */
async function* entriesOf(folder: string): AsyncGenerator<ArchivedFile> {
  const context = { limits: DEFAULT_DATA_LIMITS, scratch: tmpdir() };
  for await (const entry of filesIn({ folder, name: notData(folder) }, () => true, context)) {
    if (!isContent(entry.path)) continue;
    if (entry.linkTo !== undefined)
      throw usageError(
        `${entry.path} is a link that leads out of ${folder}.`,
        'Remove it, or put its target in its place.',
      );
    yield entry;
  }
}

async function tarSize(folder: string): Promise<number> {
  // Each entry has a header, and two empty blocks end the archive.
  let blocks = 2;
  for await (const { size } of entriesOf(folder)) {
    blocks += 1 + Math.ceil(size / TAR_BLOCK_BYTES);
    checkSize(folder, blocks * TAR_BLOCK_BYTES);
  }
  return blocks * TAR_BLOCK_BYTES;
}

/** Without times and owners, so that each copy of a folder has the same CID. */
async function* tarBytes(folder: string): AsyncGenerator<Uint8Array> {
  const tar = (await import('tar-stream')).pack();
  const content = async function* ({ size, bytes }: ArchivedFile) {
    let left = size;
    for await (const part of bytes()) {
      left -= part.length;
      yield part;
    }
    if (left !== 0) throw changedError(folder);
  };
  const write = async (): Promise<void> => {
    for await (const entry of entriesOf(folder)) {
      const type = entry.isFolder ? 'directory' : 'file';
      await pipeline(
        Readable.from(content(entry), { objectMode: false }),
        tar.entry({ name: entry.path, size: entry.size, type, mtime: new Date(0) }),
      );
    }
    tar.finalize();
  };
  write().catch((error: unknown) => tar.destroy(toError(error)));
  yield* tar as AsyncIterable<Uint8Array>;
}
