import type { DiskFile } from './disk.ts';

const SYNC_BYTES = 32 * 1024 * 1024;

/** Syncs a large file in the background while it is written. Otherwise the disk would begin only when the file is complete. */
export class WriteBehind {
  readonly #file: Pick<DiskFile, 'sync'>;
  /** Stays rejected after a failure, since a second sync would succeed although data is missing. */
  #synced = Promise.resolve();
  #isSyncing = false;
  #waitingBytes = 0;

  constructor(file: Pick<DiskFile, 'sync'>) {
    this.#file = file;
  }

  /** Call it after each write. */
  wrote(bytes: number): void {
    this.#waitingBytes += bytes;
    if (this.#isSyncing || this.#waitingBytes < SYNC_BYTES) return;
    [this.#isSyncing, this.#waitingBytes] = [true, 0];
    this.#synced = this.#file.sync().then(() => {
      this.#isSyncing = false;
    });
    this.#synced.catch(() => undefined); // `sync` throws it
  }

  /** Syncs the rest. @throws the disk's error, also that of a sync in the background */
  async sync(): Promise<void> {
    await this.#synced;
    await this.#file.sync();
  }
}
