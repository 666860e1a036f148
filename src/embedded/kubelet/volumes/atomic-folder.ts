/**
 * A folder whose files are replaced atomically, as kubelets do: all files are links through `..data`, which is a link
 * to a folder that never changes.
 */
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readlinkSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';

export interface FileContent {
  readonly data: Buffer;
  readonly mode: number;
}

/** Files by path relative to the folder. */
export type Files = ReadonlyMap<string, FileContent>;

/** Files are always readable by their owner, since all pods run as the same user. */
const readable = 0o400;

export function writeAtomically(folder: string, files: Files): void {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const link = join(folder, '..data');
  const before = targetOf(link);
  const next = mkdtempSync(`${folder}/..`);
  try {
    writeFiles(next, files);
  } catch (error) {
    rmSync(next, { recursive: true, force: true });
    throw error;
  }
  rmSync(`${link}_tmp`, { force: true });
  symlinkSync(next.slice(folder.length + 1), `${link}_tmp`);
  renameSync(`${link}_tmp`, link);
  const names = new Set([...files.keys()].map((path) => path.split('/')[0] ?? path));
  const present = new Set(readdirSync(folder).filter((name) => !name.startsWith('..')));
  for (const name of names) if (!present.has(name)) symlinkSync(join('..data', name), join(folder, name));
  for (const name of present) if (!names.has(name) && isOurs(join(folder, name))) rmSync(join(folder, name));
  if (before !== undefined) rmSync(join(folder, before), { recursive: true, force: true });
}

function writeFiles(folder: string, files: Files): void {
  for (const [path, { data, mode }] of files) {
    const file = join(folder, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, data, { mode: 0o600 });
    chmodSync(file, mode | readable);
  }
}

function targetOf(link: string): string | undefined {
  try {
    return readlinkSync(link);
  } catch {
    return undefined;
  }
}

/** Whether a file was written by this module. A folder may also contain other mounts. */
const isOurs = (path: string): boolean => targetOf(path)?.startsWith('..data/') === true;
