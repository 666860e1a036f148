import type { Disk } from './disk.ts';
import { VolumeFullError } from './volume-full.ts';

/** Free space is measured again after this many bytes were written. */
const MEASURE_EVERY_BYTES = 64 * 1024 * 1024;
/** It is also measured again after this time, because other processes write to the volume too. */
const MEASURE_EVERY_MS = 5_000;

/**
 * Keeps some space of a volume free for other files. Free space is measured periodically, and whenever it seems to be used up, so freed
 * space can be used at once.
 */
export class Headroom {
  readonly #disk: Pick<Disk, 'space'>;
  readonly #folder: string;
  readonly #keepFreeBytes: number;
  readonly #now: () => number;
  /** Bytes that may be reserved before free space is measured again. */
  #left = 0;
  /** Bytes that were reserved and may not be written yet. */
  #pending = 0;
  #measuredAt = Number.NEGATIVE_INFINITY;
  #measuring: Promise<void> | undefined;

  /**
   * @param keepFreeBytes bytes to keep free; 0 or less: nothing is checked
   * @param now monotonic time in milliseconds
   */
  constructor(disk: Pick<Disk, 'space'>, folder: string, keepFreeBytes: number, now: () => number) {
    this.#disk = disk;
    this.#folder = folder;
    this.#keepFreeBytes = keepFreeBytes;
    this.#now = now;
  }

  /**
   * Reserves space for a file. Call {@link Headroom.release} when the write has succeeded or failed.
   * @throws VolumeFullError, or the disk's error
   */
  async take(bytes: number): Promise<void> {
    if (this.#keepFreeBytes <= 0) return;
    if (bytes > this.#left || this.#now() - this.#measuredAt >= MEASURE_EVERY_MS) {
      this.#measuring ??= this.#measure();
      await this.#measuring;
    }
    if (bytes > this.#left) throw this.#full(bytes, this.#left);
    this.#left -= bytes;
    this.#pending += bytes;
  }

  /**
   * Checks that there is space for a number of bytes now, without reserving it.
   * @throws as {@link Headroom.take}
   */
  async check(bytes: number): Promise<void> {
    if (this.#keepFreeBytes <= 0) return;
    const left = await this.free();
    if (bytes > left) throw this.#full(bytes, left);
  }

  release(bytes: number): void {
    if (this.#keepFreeBytes > 0) this.#pending -= bytes;
  }

  async #measure(): Promise<void> {
    try {
      const left = await this.free();
      this.#measuredAt = this.#now();
      this.#left = Math.min(left, MEASURE_EVERY_BYTES);
    } finally {
      this.#measuring = undefined;
    }
  }

  /** Bytes that could be reserved now. It is negative if other writers use the space that should stay free. */
  async free(): Promise<number> {
    const { freeBytes } = await this.#disk.space(this.#folder);
    return freeBytes - this.#keepFreeBytes - this.#pending;
  }

  #full(bytes: number, left: number): VolumeFullError {
    return new VolumeFullError(this.#folder, bytes, {
      because: `the volume has ${Math.max(0, left)} bytes left beside ${this.#keepFreeBytes} reserved for other files`,
    });
  }
}
