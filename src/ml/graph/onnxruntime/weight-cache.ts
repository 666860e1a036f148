/** The folder with converted weights. Each file ends with a checksum of its name and its other bytes. See ADR 30. */
import { randomUUID } from 'node:crypto';
import { existsSync, renameSync, rmSync, statSync } from 'node:fs';
import { type FileHandle, mkdir, open, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { CHECKSUM_BYTES, Checksums, ifMissing, namesIn, realDisk, writeAtSync } from '../../../lib/disk/index.ts';
import { heartbeat } from '../../../lib/threads/index.ts';
import type { LoadOptions } from '../graph.ts';
import type { Write } from './quantize-matrix.ts';

const PIECE_BYTES = 2 ** 20;
/** With a key that everybody knows, a checksum finds damage, but not a forgery. */
const WELL_KNOWN_KEY = new Uint8Array(32);

/** Deletes the files that threads were writing when they were killed. No thread may use the folder meanwhile. */
export async function removeUnfinished(cache: string): Promise<void> {
  for (const name of await namesIn(realDisk, cache))
    if (name.split('.').length > 2) await rm(join(cache, name), { force: true });
}

/** An instance checks each file once, so make one for each graph that is loaded. */
export class WeightCache {
  readonly folder: string;
  readonly #checksums: Checksums;
  readonly #checked = new Set<string>();
  readonly #memory = Buffer.allocUnsafeSlow(PIECE_BYTES);

  constructor({ cache, cacheKey }: Pick<LoadOptions, 'cache' | 'cacheKey'>) {
    this.folder = cache;
    this.#checksums = new Checksums(cacheKey ?? WELL_KNOWN_KEY);
  }

  /** Writes a file of the folder, unless it is there with the right checksum. Calls must not overlap. */
  async provide(file: string, fill: (write: Write) => Promise<void>): Promise<void> {
    // If another thread was faster in writing the file, the next pass checks what that thread wrote.
    while (!this.#checked.has(file)) {
      heartbeat();
      if ((await this.#keepIfIntact(file)) || (await this.#write(file, fill))) this.#checked.add(file);
    }
  }

  /** A damaged file is deleted first, since the volume may have no room for two. */
  async #keepIfIntact(file: string): Promise<boolean> {
    await using handle = await open(file).catch(ifMissing);
    if (handle === undefined) return false;
    const { size, ino } = await handle.stat();
    const length = Math.max(0, size - CHECKSUM_BYTES);
    const { buffer: stored } = await handle.read(Buffer.alloc(CHECKSUM_BYTES), { position: length });
    if (stored.equals(await this.#checksumOf(file, handle, length))) return true;
    // Another thread may have replaced it meanwhile.
    if (statSync(file, { throwIfNoEntry: false })?.ino === ino) rmSync(file, { force: true });
    return false;
  }

  /**
   * Several threads may convert a tensor at once, so each writes a file of its own, and renames it.
   * @returns false if another thread was first
   */
  async #write(file: string, fill: (write: Write) => Promise<void>): Promise<boolean> {
    const partial = `${file}.${randomUUID()}`;
    try {
      await mkdir(this.folder, { recursive: true });
      await using handle = await open(partial, 'wx+');
      const write: Write = (data, position) => writeAtSync(handle.fd, data, position);
      await fill(write);
      const { size } = await handle.stat();
      write(await this.#checksumOf(file, handle, size), size);
      await handle.datasync();
      // A file that another thread has mapped would keep its space after it was replaced.
      if (existsSync(file)) return false;
      renameSync(partial, file);
    } catch (error) {
      // Another thread may have finished first, and deleted this one's file.
      if (existsSync(file)) return false;
      throw error;
    } finally {
      await rm(partial, { force: true });
    }
    // A thread that was ended has left its file behind.
    for (const name of await namesIn(realDisk, this.folder))
      if (name.startsWith(`${basename(file)}.`)) await rm(join(this.folder, name), { force: true });
    return true;
  }

  async #checksumOf(file: string, handle: FileHandle, length: number): Promise<Buffer> {
    const checksum = this.#checksums.begin(basename(file));
    for (let position = 0; position < length; ) {
      const { bytesRead } = await handle.read(this.#memory, 0, Math.min(PIECE_BYTES, length - position), position);
      if (bytesRead === 0) break;
      checksum.add(this.#memory.subarray(0, bytesRead));
      position += bytesRead;
    }
    return checksum.end();
  }
}
