import { createHash } from 'node:crypto';
import { type FileHandle, lstat, open, readdir } from 'node:fs/promises';
import path from 'node:path';
import { isPngOrJpeg } from '../images/image-index.ts';

const BLOCKS = 256;
const BLOCK_BYTES = 4096;
const MAX_SIZES = 1024;

/**
 * Digest of a file that is too large to read it completely: of its size, and of 1 MiB in blocks spread over the file. It can miss
 * small changes that keep the size.
 */
export async function sampledDigest(file: FileHandle, size: number, blocks = BLOCKS): Promise<string> {
  const hash = createHash('sha256').update(`${size}`);
  const block = Buffer.alloc(BLOCK_BYTES);
  const last = Math.max(0, size - BLOCK_BYTES);
  for (let i = 0; i < blocks; i++) {
    const { bytesRead } = await file.read(block, 0, BLOCK_BYTES, Math.floor((last * i) / (blocks - 1)));
    hash.update(block.subarray(0, bytesRead));
  }
  return hash.digest('hex');
}

/**
 * Digest of a folder: of all file names, and of the sizes of up to 1024 files. Without images, it has the parts of a table, whose names
 * often stay; then it also covers samples of their content. It can miss changes that keep the size.
 */
export async function folderDigest(folder: string): Promise<string> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  const files = entries
    .filter((entry) => !entry.isDirectory())
    .map((entry) => path.relative(folder, path.join(entry.parentPath, entry.name)))
    .sort();
  const hash = createHash('sha256').update(JSON.stringify(files));
  const step = Math.ceil(files.length / MAX_SIZES);
  const isOfImages = files.some(isPngOrJpeg);
  for (const [i, file] of files.entries()) {
    if (i % step !== 0) continue;
    const found = await lstat(path.join(folder, file));
    hash.update(` ${found.size}`);
    if (isOfImages || !found.isFile()) continue;
    const blocks = Math.max(2, Math.ceil(Math.min(BLOCKS / files.length, found.size / BLOCK_BYTES)));
    const handle = await open(path.join(folder, file));
    hash.update(await sampledDigest(handle, found.size, blocks).finally(() => handle.close()));
  }
  return hash.digest('hex');
}
