import { type Clock, sleep } from '../../lib/base/index.ts';
import type { Disk, DiskFile } from '../../lib/disk/index.ts';
import {
  errorCode,
  GroupSync,
  Headroom,
  isVolumeFull,
  readIfThere,
  removeIfThere,
  VolumeFullError,
} from '../../lib/disk/index.ts';
import { isBlockName } from './cid.ts';

export interface BlockFilesOptions {
  /** Bytes of the volume to leave free for other files. */
  readonly minFreeBytes: number;
  /** Bytes that may be written and not synced yet. */
  readonly maxUnsyncedBytes: number;
  readonly clock: Clock;
}

/** Files whose size is read in parallel when the store is opened. */
const STAT_CONCURRENCY = 64;
/** How long a written block waits for others, so that they are synced together. */
const GATHER_MS = 1000;

/**
 * The files of a chunk store: `blocks/<CID>` for each block, `tmp/` for files that are being written, and `scrub` with the position of the
 * background check. It does not check hashes.
 */
export class BlockFiles {
  readonly #disk: Disk;
  readonly #dir: string;
  readonly #headroom: Headroom;
  readonly #syncs: GroupSync;
  /** Number of the next temporary file. Numbers are enough, because one process uses the folder. */
  #written = 0;

  constructor(disk: Disk, dir: string, { minFreeBytes, maxUnsyncedBytes, clock }: BlockFilesOptions) {
    this.#disk = disk;
    this.#dir = dir;
    this.#headroom = new Headroom(disk, dir, minFreeBytes, () => clock.monotonic());
    this.#syncs = new GroupSync(disk, `${dir}/blocks`, {
      maxBytes: maxUnsyncedBytes,
      gather: (signal) => sleep(clock, GATHER_MS, signal),
    });
  }

  /** Makes the folders, removes files that a crash left half written, and returns the name and size (bytes) of each block. */
  async load(): Promise<ReadonlyMap<string, number>> {
    const temporary = `${this.#dir}/tmp`;
    await this.#disk.mkdir(temporary, { recursive: true });
    for (const name of await this.#disk.readdir(temporary)) await this.#disk.unlink(`${temporary}/${name}`);
    await this.#disk.mkdir(`${this.#dir}/blocks`, { recursive: true });
    const names = await this.#disk.readdir(`${this.#dir}/blocks`);
    const found = new Map<string, number>();
    const rest = names.filter(isBlockName).values();
    const worker = async (): Promise<void> => {
      for (const name of rest) found.set(name, await this.#disk.size(this.#path(name)));
    };
    await Promise.all(Array.from({ length: STAT_CONCURRENCY }, worker));
    return found;
  }

  /**
   * Writes a block to a temporary file and renames it. The block can be read when this resolves, and survives a power cut when `durable`
   * resolves. Waits while too many bytes are not synced.
   * @throws VolumeFullError or the disk's error; no file is left then
   */
  async write(name: string, bytes: Uint8Array, mayUseReserve: boolean): Promise<{ readonly durable: Promise<void> }> {
    const size = bytes.byteLength;
    if (!mayUseReserve) await this.#headroom.take(size);
    try {
      await this.#syncs.reserve(size);
      let file: DiskFile;
      try {
        file = await this.#writeFile(name, bytes);
      } catch (cause) {
        this.#syncs.release(size);
        throw isVolumeFull(cause) ? new VolumeFullError(this.#dir, size, { cause }) : cause;
      }
      return { durable: this.#syncs.add(file, size) };
    } finally {
      if (!mayUseReserve) this.#headroom.release(size);
    }
  }

  /** Checks that this many bytes could be written now. @throws VolumeFullError, or the disk's error */
  checkSpace(bytes: number): Promise<void> {
    return this.#headroom.check(bytes);
  }

  /** Bytes that could be written now; negative when others use what should stay free. */
  free(): Promise<number> {
    return this.#headroom.free();
  }

  /** The bytes of a block; undefined when there is no file. @param into memory that may be used for them, of the block's size */
  read(name: string, into?: Uint8Array): Promise<Uint8Array | undefined> {
    const disk = this.#disk;
    const readFile = (path: string) => (into && disk.readInto?.(path, into)) ?? disk.readFile(path);
    return readIfThere({ readFile }, this.#path(name));
  }

  /** Removes a block, if it exists. */
  remove(name: string): Promise<void> {
    return removeIfThere(this.#disk, this.#path(name));
  }

  /** Sync written blocks now, because a caller is waiting. */
  syncNow(): void {
    this.#syncs.syncNow();
  }

  /** Resolves when all blocks that were written before are synced. @throws VolumeFullError or the disk's error when one is not */
  flush(): Promise<void> {
    return this.#syncs.flush();
  }

  /** Waits until every block is synced, or has failed to be. */
  close(): Promise<void> {
    return this.#syncs.close();
  }

  /** The block at which the check of an earlier process stopped. Only a hint: the file may be damaged or missing. */
  async loadCursor(): Promise<string | undefined> {
    try {
      const bytes = await readIfThere(this.#disk, `${this.#dir}/scrub`);
      return bytes && Buffer.from(bytes).toString();
    } catch (error) {
      if (errorCode(error) === undefined) throw error;
      return undefined; // the check starts with the first block
    }
  }

  async saveCursor(name: string): Promise<void> {
    try {
      const file = await this.#disk.open(`${this.#dir}/scrub`, 'w');
      await file.writeFile(Buffer.from(name)).finally(() => file.close());
    } catch (error) {
      if (errorCode(error) === undefined) throw error; // other writers report a full or broken disk
    }
  }

  /** Returns the open file, which still has to be synced. */
  async #writeFile(name: string, bytes: Uint8Array): Promise<DiskFile> {
    const temporary = `${this.#dir}/tmp/${this.#written++}`;
    const file = await this.#disk.open(temporary, 'w');
    try {
      await file.writeFile(bytes);
      await this.#disk.rename(temporary, this.#path(name));
      return file;
    } catch (error) {
      await file.close().catch(() => undefined); // the first error is more useful
      await this.#disk.unlink(temporary).catch(() => undefined); // it may not exist; if it stays, the next start removes it
      throw error;
    }
  }

  #path(name: string): string {
    return `${this.#dir}/blocks/${name}`;
  }
}
