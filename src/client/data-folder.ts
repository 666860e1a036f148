/** Where files are that cannot be made again: embedded clusters, and the secret of salts. Programs that clean caches leave them alone. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { cp, readdir, rename, rm } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { errorCode, makeFolderSync, realDisk, syncFolder } from '../lib/disk/index.ts';
import { cacheFolder } from './folders.ts';
import type { ClientIo } from './io.ts';

type Env = ClientIo['env'];

/** The file from which the salts of own files follow. */
export const SALT_SECRET = 'own-data.key';

/** `MURMURATION_CACHE` names one folder for everything, so that it sets a whole site apart. */
export const dataFolder = (env: Env): string =>
  env.MURMURATION_CACHE ?? join(env.HOME ?? homedir(), '.local', 'share', 'murmuration');

/** The path of a file or folder of {@link dataFolder}. One that was stored in the cache is there until {@link takeFromCache}. */
export function dataPath(name: string, env: Env): string {
  const [path, cached] = [join(dataFolder(env), name), join(cacheFolder(env), name)];
  return hasContent(cached) && !hasContent(path) ? cached : path;
}

/** `murmur systemd` creates an empty folder, since a unit cannot start without it. */
function hasContent(path: string): boolean {
  try {
    return existsSync(path) && (!statSync(path).isDirectory() || readdirSync(path).length > 0);
  } catch (error) {
    if (errorCode(error) === 'EACCES') return false; // it is another user's
    throw error;
  }
}

/**
 * Moves a file or folder that no process uses from the cache to {@link dataFolder}. After a crash, {@link dataPath} finds it whole.
 * @returns its path
 * @throws the disk's error
 */
export async function takeFromCache(name: string, env: Env, move = rename): Promise<string> {
  const [from, to] = [dataPath(name, env), join(dataFolder(env), name)];
  if (from === to) return to;
  makeFolderSync(dirname(to));
  await move(from, to).catch((error: unknown) => {
    if (errorCode(error) !== 'EXDEV') throw error;
    return copy(from, to);
  });
  await syncFolder(realDisk, dirname(to));
  await rm(from, { recursive: true, force: true });
  return to;
}

async function copy(from: string, to: string): Promise<void> {
  const aside = `${to}.part`;
  try {
    await rm(aside, { recursive: true, force: true });
    const filter = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isSocket() !== true;
    await cp(from, aside, { recursive: true, verbatimSymlinks: true, preserveTimestamps: true, filter });
    const entries = statSync(aside).isDirectory() ? await readdir(aside, { recursive: true, withFileTypes: true }) : [];
    // A file is synced in the same way as a folder.
    for (const entry of entries)
      if (!entry.isSymbolicLink()) await syncFolder(realDisk, join(entry.parentPath, entry.name));
    await syncFolder(realDisk, aside);
    await rename(aside, to);
  } finally {
    await rm(aside, { recursive: true, force: true });
  }
}
