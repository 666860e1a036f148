import { join } from 'node:path';
import { namesIn, realDisk } from '../../../lib/disk/index.ts';
import type { ProtectionDisk } from './protection.ts';
import { readState } from './protection-state.ts';
import { keyDigest } from './stake-key.ts';

/**
 * Folder of a key's protection store. The first key of a volume uses the folder itself, as in release 0.1.0, and every later one a subfolder. So
 * the history of each key stays when a validator changes its key, and after a rollback 0.1.0 either finds the history of the key or signs nothing.
 */
export async function protectionFolder(
  dir: string,
  publicKey: string,
  fs: Pick<ProtectionDisk, 'readdir' | 'readFile'> = realDisk,
): Promise<string> {
  const name = `key-${keyDigest(publicKey).slice(0, 32)}`;
  const names = await namesIn(fs, dir);
  if (names.includes(name)) return join(dir, name);
  const holder = await keyOf(dir, names, fs);
  return holder === undefined || holder === publicKey ? dir : join(dir, name);
}

/** Folders of all keys with a history. */
export async function protectionFolders(
  dir: string,
  fs: Pick<ProtectionDisk, 'readdir' | 'readFile'> = realDisk,
): Promise<readonly { readonly publicKey: string; readonly dir: string }[]> {
  const names = await namesIn(fs, dir);
  const folders = [dir, ...names.filter((name) => /^key-[0-9a-f]{32}$/.test(name)).map((name) => join(dir, name))];
  const found = await Promise.all(
    folders.map(async (folder) => ({ dir: folder, publicKey: await keyOf(folder, await namesIn(fs, folder), fs) })),
  );
  return found.flatMap(({ dir: folder, publicKey }) => (publicKey === undefined ? [] : [{ dir: folder, publicKey }]));
}

/** The key in the states of a folder; undefined when none can be read. All states of a folder are of one key. */
async function keyOf(
  dir: string,
  names: readonly string[],
  fs: Pick<ProtectionDisk, 'readFile'>,
): Promise<string | undefined> {
  for (const name of names.filter((one) => /^state-\d{12}$/.test(one)).toSorted()) {
    const state = readState(await fs.readFile(join(dir, name)));
    if (typeof state !== 'string') return state.publicKey;
  }
  return undefined;
}
