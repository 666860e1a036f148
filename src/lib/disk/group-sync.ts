import type { Disk, DiskFile } from './disk.ts';
import { isVolumeFull, VolumeFullError } from './volume-full.ts';

export interface GroupSyncOptions {
  /** Limit for bytes that are written but not yet synced. Beyond it, writers wait. Default: 64 MiB. */
  readonly maxBytes?: number;
  /** Limit for files that are written but not yet synced. Each stays open until it is synced. Default: 512. */
  readonly maxFiles?: number;
  /** Number of files that are synced in parallel. Default: 4, the size of Node's thread pool. */
  readonly parallel?: number;
  /**
   * Waits for more files before a group is synced, unless a caller is waiting. Syncing files one by one costs a write to the journal of the
   * file system for each. Resolves when the time is over; it need not settle when aborted. Default: no wait.
   */
  readonly gather?: (signal: AbortSignal) => Promise<void>;
}

interface Unsynced {
  readonly file: DiskFile;
  readonly bytes: number;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

interface Waiting {
  readonly bytes: number;
  readonly go: () => void;
}

const MEBIBYTE = 1024 * 1024;

/**
 * Syncs the files of one folder in the background, in groups: first each file, then the folder once for all of them.
 *
 * Guarantees: when the promise of a file resolves, the file and its name survive a power cut. The number of bytes and files that are written and
 * not synced is limited. A file that cannot be synced is closed and its promise rejects. It has to be written again, because a second sync would
 * succeed although data is missing: the kernel drops what it could not write. When the folder cannot be synced, this applies to every file that
 * was renamed into it since the last time.
 *
 * Assumes that a file was renamed to its final name before it is added.
 */
export class GroupSync {
  readonly #disk: Pick<Disk, 'open'>;
  readonly #folder: string;
  readonly #maxBytes: number;
  readonly #maxFiles: number;
  readonly #parallel: number;
  readonly #gather: GroupSyncOptions['gather'];
  readonly #waiting: Waiting[] = [];
  readonly #outstanding = new Set<Promise<void>>();
  #queue: Unsynced[] = [];
  #bytes = 0;
  #files = 0;
  /** Aborted to sync the waiting group now. */
  #syncNow = new AbortController();
  #running: Promise<void> | undefined;
  /** The open folder. */
  #handle: DiskFile | undefined;
  #failure: { readonly error: unknown } | undefined;

  constructor(disk: Pick<Disk, 'open'>, folder: string, options: GroupSyncOptions = {}) {
    this.#disk = disk;
    this.#folder = folder;
    this.#maxBytes = options.maxBytes ?? 64 * MEBIBYTE;
    this.#maxFiles = options.maxFiles ?? 512;
    this.#parallel = options.parallel ?? 4;
    this.#gather = options.gather;
  }

  /** Waits until a file of this size may be written. Call {@link GroupSync.add} or {@link GroupSync.release} afterwards. */
  async reserve(bytes: number): Promise<void> {
    if (this.#waiting.length > 0 || !this.#fits(bytes)) {
      this.syncNow();
      await new Promise<void>((go) => this.#waiting.push({ bytes, go }));
    } else this.#take(bytes);
  }

  /** Releases the reservation of a file that was not written. */
  release(bytes: number): void {
    this.#bytes -= bytes;
    this.#files--;
    for (let next = this.#waiting[0]; next !== undefined && this.#fits(next.bytes); next = this.#waiting[0]) {
      this.#waiting.shift();
      this.#take(next.bytes);
      next.go();
    }
  }

  /**
   * Takes over an open file that was written and renamed. Settles when the file was synced or could not be, and is closed. Call
   * {@link GroupSync.syncNow} if you wait for it.
   */
  add(file: DiskFile, bytes: number): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.#queue.push({ file, bytes, resolve, reject });
    this.#outstanding.add(promise);
    const done = (): void => void this.#outstanding.delete(promise);
    promise.then(done, done);
    // Writers can use the other half meanwhile.
    if (2 * this.#bytes > this.#maxBytes || 2 * this.#files > this.#maxFiles) this.syncNow();
    this.#running ??= this.#run();
    return promise;
  }

  /** Sync all added files now. */
  syncNow(): void {
    this.#syncNow.abort();
  }

  /**
   * Resolves when all files that were added before are synced.
   * @throws VolumeFullError or the disk's error when a file could not be synced since the last flush
   */
  async flush(): Promise<void> {
    this.syncNow();
    const outcomes = await Promise.allSettled([...this.#outstanding]);
    const rejected = outcomes.find((outcome) => outcome.status === 'rejected');
    const failure = rejected === undefined ? this.#failure : { error: rejected.reason };
    this.#failure = undefined;
    if (failure !== undefined) throw failure.error;
  }

  /** Waits until every file is synced or has failed, and closes the folder. */
  async close(): Promise<void> {
    while (this.#running !== undefined) {
      this.syncNow();
      await this.#running;
    }
    await this.#handle?.close();
    this.#handle = undefined;
  }

  async #run(): Promise<void> {
    while (this.#queue.length > 0) {
      await this.#gatherGroup();
      await this.#sync(this.#queue.splice(0));
    }
    this.#running = undefined;
  }

  /** Waits until the group should be synced. */
  async #gatherGroup(): Promise<void> {
    const { signal } = this.#syncNow;
    if (this.#gather !== undefined && !signal.aborted && this.#waiting.length === 0) {
      const { promise: hurried, resolve } = Promise.withResolvers<void>();
      signal.addEventListener('abort', () => resolve(), { once: true });
      await Promise.race([hurried, this.#gather(signal).catch(() => undefined)]);
    }
    this.#syncNow = new AbortController();
  }

  async #sync(group: readonly Unsynced[]): Promise<void> {
    const synced: Unsynced[] = [];
    const rest = group.values();
    const worker = async (): Promise<void> => {
      for (const one of rest) {
        try {
          await syncAndClose(one.file);
          synced.push(one);
        } catch (error) {
          this.#fail(one, error);
        }
        this.release(one.bytes);
      }
    };
    await Promise.all(Array.from({ length: Math.min(this.#parallel, group.length) }, worker));
    if (synced.length === 0) return;
    try {
      await this.#syncFolder();
    } catch (error) {
      for (const one of synced) this.#fail(one, error);
      for (const one of this.#queue.splice(0)) {
        await one.file.close().catch(() => undefined); // the first error is reported
        this.release(one.bytes);
        this.#fail(one, error);
      }
      return;
    }
    for (const { resolve } of synced) resolve();
  }

  async #syncFolder(): Promise<void> {
    this.#handle ??= await this.#disk.open(this.#folder, 'r');
    try {
      await this.#handle.sync();
    } catch (error) {
      await this.#handle.close().catch(() => undefined); // it is opened again the next time
      this.#handle = undefined;
      throw error;
    }
  }

  #fail({ bytes, reject }: Unsynced, cause: unknown): void {
    const error = isVolumeFull(cause) ? new VolumeFullError(this.#folder, bytes, { cause }) : cause;
    this.#failure ??= { error };
    reject(error);
  }

  /** A file that is larger than the limit may be written when no other file waits. */
  #fits(bytes: number): boolean {
    return this.#files === 0 || (this.#files < this.#maxFiles && this.#bytes + bytes <= this.#maxBytes);
  }

  #take(bytes: number): void {
    this.#bytes += bytes;
    this.#files++;
  }
}

async function syncAndClose(file: DiskFile): Promise<void> {
  try {
    await file.sync();
  } finally {
    await file.close();
  }
}
