import { lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { errorCode } from './disk.ts';

/** The block size of ext4, XFS and tmpfs. */
export const BLOCK_BYTES = 4096;
/** The unit of `blocks` in stat(2). */
const SECTOR_BYTES = 512;

/** The space that a file of this length takes. */
export const inBlocks = (bytes: number): number => Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES;

/**
 * The space that a folder and each folder in it take, by path, as `du` counts it. Links are not followed.
 * @param skipped a folder whose files are left out
 */
export async function allocatedBytes(root: string, skipped?: string): Promise<ReadonlyMap<string, number>> {
  const folders = new Map<string, number>();
  const visit = async (path: string): Promise<number> => {
    const stats = await lstat(path).catch(ifOutOfReach);
    let bytes = (stats?.blocks ?? 0) * SECTOR_BYTES;
    if (path === skipped || (path !== root && stats?.isDirectory() !== true)) return bytes;
    for (const name of (await readdir(path).catch(ifOutOfReach)) ?? []) bytes += await visit(join(path, name));
    folders.set(path, bytes);
    return bytes;
  };
  await visit(root);
  return folders;
}

/** Files are deleted during the walk, and only root can read `lost+found`. */
function ifOutOfReach(error: unknown): undefined {
  if (['ENOENT', 'ENOTDIR', 'EACCES', 'ESTALE'].includes(errorCode(error) ?? '')) return undefined;
  throw error;
}
