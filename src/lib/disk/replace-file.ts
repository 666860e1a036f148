import { dirname } from 'node:path';
import { type Disk, errorCode } from './disk.ts';
import { isVolumeFull, VolumeFullError } from './volume-full.ts';

/** Content that need not fit into memory. Each piece lasts only until the next is asked for. */
export interface SizedStream extends AsyncIterable<Uint8Array> {
  readonly bytes: number;
}

export interface ReplaceOptions {
  /** Path of the temporary file, on the same volume. Default: `<file>.tmp`. */
  readonly temporary?: string;
  /** Syncs the folder after the rename. Default: {@link syncFolder}. */
  readonly syncFolder?: (folder: string) => Promise<void>;
}

/**
 * Replaces a file atomically: writes and syncs a temporary file, renames it, and syncs the folder, which is created if needed. After a crash the
 * file has either its old or its new content; once this resolves, the new one.
 * Assumes one writer for each file at a time, and that a rename within a volume is atomic (POSIX).
 * @throws VolumeFullError, or the disk's error; the file then has its old content
 */
export async function replaceFile(
  disk: Disk,
  path: string,
  data: Uint8Array | readonly Uint8Array[] | SizedStream,
  { temporary = `${path}.tmp`, syncFolder: sync = (folder) => syncFolder(disk, folder) }: ReplaceOptions = {},
): Promise<void> {
  const parts = data instanceof Uint8Array ? [data] : data;
  try {
    await disk.mkdir(dirname(path), { recursive: true });
    await writeSynced(disk, temporary, parts, 'w');
    await disk.rename(temporary, path);
    await sync(dirname(path));
  } catch (cause) {
    await disk.unlink(temporary).catch(() => undefined); // it may not exist; if it stays, the next write replaces it
    if (!isVolumeFull(cause) || cause instanceof VolumeFullError) throw cause;
    const bytes = 'bytes' in parts ? parts.bytes : parts.reduce((sum, { byteLength }) => sum + byteLength, 0);
    throw new VolumeFullError(dirname(path), bytes, { cause });
  }
}

/** Writes and syncs a file. Its name survives a power cut only after {@link syncFolder}. @throws the disk's error */
export async function writeSynced(
  disk: Pick<Disk, 'open'>,
  path: string,
  parts: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  flags: 'w' | 'wx',
): Promise<void> {
  const file = await disk.open(path, flags);
  try {
    for await (const part of parts) await file.writeFile(part);
    await file.sync();
  } finally {
    await file.close();
  }
}

/** Syncs a folder. Without this, new and renamed files in it may be lost in a power cut. */
export async function syncFolder(disk: Pick<Disk, 'open'>, path: string): Promise<void> {
  const folder = await disk.open(path, 'r');
  try {
    await folder.sync();
  } finally {
    await folder.close();
  }
}

/** The content of a file; undefined when it does not exist. */
export const readIfThere = (disk: Pick<Disk, 'readFile'>, path: string): Promise<Uint8Array | undefined> =>
  orIfMissing(disk.readFile(path), undefined);

/** Names in a folder; none when it does not exist. */
export const namesIn = (disk: Pick<Disk, 'readdir'>, folder: string): Promise<readonly string[]> =>
  orIfMissing<readonly string[]>(disk.readdir(folder), []);

/** Removes a file, if it exists. */
export const removeIfThere = (disk: Pick<Disk, 'unlink'>, path: string): Promise<void> =>
  orIfMissing(disk.unlink(path), undefined);

async function orIfMissing<T>(asked: Promise<T>, otherwise: T): Promise<T> {
  try {
    return await asked;
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return otherwise;
    throw error;
  }
}
