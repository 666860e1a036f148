import { closeSync, fsync, open, read, readFile, rename, writeFile } from 'node:fs';
import { mkdir, readdir, stat, statfs, unlink } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { promisify } from 'node:util';

/** An open file, or a folder that was opened to sync it. */
export interface DiskFile {
  /** Writes at the current position, after the last write. */
  writeFile(data: Uint8Array): Promise<void>;
  sync(): Promise<void>;
  close(): Promise<void>;
}

/** Space on a volume, in bytes. */
export interface Space {
  /** Bytes that this process can still write. */
  readonly freeBytes: number;
  readonly totalBytes: number;
}

/** The functions of a file system that stores use. Tests pass one that fails. Errors have Node's `code`. */
export interface Disk {
  /** The folders that it creates survive a power cut. */
  mkdir(path: string, options: { readonly recursive: true }): Promise<unknown>;
  /** `w` replaces an existing file, `wx` fails with EEXIST. New files can be read by their owner only. */
  open(path: string, flags: 'r' | 'w' | 'wx'): Promise<DiskFile>;
  readdir(path: string): Promise<string[]>;
  readFile(path: string): Promise<Uint8Array>;
  /** Reads the start of a file into memory of the caller, and returns the part that was filled. Optional, since `readFile` does too. */
  readInto?(path: string, into: Uint8Array): Promise<Uint8Array>;
  rename(from: string, to: string): Promise<void>;
  /** Size of a file in bytes. */
  size(path: string): Promise<number>;
  /** Space on the volume of a file or folder. */
  space(path: string): Promise<Space>;
  unlink(path: string): Promise<void>;
}

const openFile = promisify(open);
const writeTo = promisify(writeFile);
const sync = promisify(fsync);
const readSome = promisify(read);
const readWhole = promisify(readFile);

/** Uses a file descriptor, which costs half the CPU time of a `FileHandle`. This matters for stores with many small files. */
class RealFile implements DiskFile {
  #descriptor: number;

  constructor(descriptor: number) {
    this.#descriptor = descriptor;
  }

  writeFile(data: Uint8Array): Promise<void> {
    return writeTo(this.#descriptor, data);
  }

  sync(): Promise<void> {
    return sync(this.#descriptor);
  }

  async close(): Promise<void> {
    const descriptor = this.#descriptor;
    this.#descriptor = CLOSED; // the system reuses the number for the next file
    if (descriptor !== CLOSED) closeSync(descriptor); // synchronous, because closing does not write anything here
  }
}
const CLOSED = -1;

async function readInto(path: string, into: Uint8Array): Promise<Uint8Array> {
  const descriptor = await openFile(path, 'r');
  try {
    let filled = 0;
    while (filled < into.byteLength) {
      const { bytesRead } = await readSome(descriptor, into, filled, into.byteLength - filled, filled);
      if (bytesRead === 0) break;
      filled += bytesRead;
    }
    return into.subarray(0, filled);
  } finally {
    closeSync(descriptor);
  }
}

/** The folders that have got a new name. @param first the topmost folder that was created for `path`, if any */
export function parentsOfNew(path: string, first: string | undefined): readonly string[] {
  if (first === undefined) return [];
  const parents: string[] = [];
  for (let at = resolve(path); at.length >= resolve(first).length; at = dirname(at)) parents.push(dirname(at));
  return parents;
}

async function makeFolder(path: string): Promise<void> {
  for (const parent of parentsOfNew(path, await mkdir(path, { recursive: true }))) {
    const folder = await realDisk.open(parent, 'r');
    await folder.sync().finally(() => folder.close());
  }
}

/** The real file system. */
export const realDisk: Disk = {
  mkdir: makeFolder,
  open: async (path, flags) => new RealFile(await openFile(path, flags, 0o600)),
  readdir: (path) => readdir(path),
  readFile: (path) => readWhole(path),
  readInto,
  rename: promisify(rename),
  size: async (path) => (await stat(path)).size,
  space: async (path) => {
    const { bavail, blocks, bsize } = await statfs(path);
    return { freeBytes: bavail * bsize, totalBytes: blocks * bsize };
  },
  unlink,
};

/** Node's code of a caught error, such as `ENOENT`. */
export function errorCode(error: unknown): string | undefined {
  return error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : undefined;
}

/** For `catch`: turns the error about a missing file into undefined, and throws any other. */
export function ifMissing(error: unknown): undefined {
  if (errorCode(error) === 'ENOENT') return undefined;
  throw error;
}
