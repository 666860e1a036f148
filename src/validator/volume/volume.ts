import path from 'node:path';
import { oneAtATime } from '../../lib/base/index.ts';
import { allocatedBytes, type Disk, isVolumeFull, namesIn, replaceFile, type Space } from '../../lib/disk/index.ts';
import type { ChunkStore } from '../../network/chunks/index.ts';
import { type Budget, type Demand, promisedBytes, roomForChunks } from './budget.ts';

/** An empty file on volumes that were held to their size from the start. */
const MARKER = 'counted';
/** The folders that are shown on their own. */
const CONTENTS = [
  'chunks',
  'bases',
  'converted',
  'models',
  'embeddings',
  'uploads',
  'users',
  'audits',
  'accusations',
  'forgeries',
] as const;

type Chunks = Pick<ChunkStore, 'usedBytes' | 'linkedBytes' | 'allocatedBytes' | 'maxBytes'>;

/**
 * Measures a validator's volume, and limits chunks to what all else leaves. Files are measured, not booked by their writers, so those of
 * worker threads, of a crashed process and of strangers count too.
 */
export class Volume {
  /** `storage.size` in bytes. */
  size = Number.POSITIVE_INFINITY;
  /** What earlier versions take. A budget counts it as room for all else. */
  historyBytes = 0;
  /** Deletes the earlier versions whose room was given to a demand. Await it before writing much at once. */
  makeRoom = (): Promise<void> => Promise.resolve();
  readonly #demands: (() => readonly Demand[])[] = [];
  readonly #root: string;
  readonly #disk: Disk;
  readonly #chunks: Chunks;
  readonly #isLegacy: boolean;
  readonly #inTurn = oneAtATime();
  #folders: ReadonlyMap<string, number> = new Map();
  #space: Space = { freeBytes: 0, totalBytes: 0 };
  /** What chunks took when `#space` was measured. */
  #chunksThen = 0;

  private constructor(root: string, disk: Disk, chunks: Chunks, isLegacy: boolean) {
    this.#root = path.resolve(root);
    this.#disk = disk;
    this.#chunks = chunks;
    this.#isLegacy = isLegacy;
  }

  /** @throws the disk's error */
  static async open(root: string, disk: Disk, chunks: Chunks): Promise<Volume> {
    const names = await namesIn(disk, root);
    const isNew = !names.includes('charter.bin');
    if (isNew) {
      await replaceFile(disk, path.join(root, MARKER), []).catch((error: unknown) => {
        if (!isVolumeFull(error)) throw error; // the validator has to start to report that
      });
    }
    const volume = new Volume(root, disk, chunks, !isNew && !names.includes(MARKER));
    await volume.measure();
    return volume;
  }

  get usedBytes(): number {
    return this.bytesIn('.') + this.#chunks.allocatedBytes;
  }

  /** The size of which the rows of users and the proofs of accusations may take a share. */
  get capacity(): number {
    return this.#isLegacy ? this.#space.totalBytes : Math.min(this.size, this.#space.totalBytes);
  }

  /** What a folder took when it was last measured, without chunks. */
  bytesIn(folder: string): number {
    return this.#folders.get(path.resolve(this.#root, folder)) ?? 0;
  }

  /** @param list is asked for each budget. Keys must differ from those of other lists */
  addDemands(list: () => readonly Demand[]): void {
    this.#demands.push(list);
  }

  budget(): Budget {
    const freeBytes = this.#space.freeBytes + this.#chunksThen - this.#chunks.allocatedBytes;
    return {
      size: this.size,
      space: { ...this.#space, freeBytes },
      used: this.usedBytes,
      chunks: this.#chunks.usedBytes - this.#chunks.linkedBytes,
      history: this.historyBytes,
      demands: this.#demands.flatMap((list) => list()),
      isLegacy: this.#isLegacy,
    };
  }

  /** Bytes by content. Without `promised`, they add up to {@link Volume.usedBytes}. */
  contents(): Readonly<Record<string, number>> {
    return {
      ...Object.fromEntries(CONTENTS.map((name) => [name, this.bytesIn(name)])),
      chunks: this.bytesIn('chunks') + this.#chunks.allocatedBytes,
      other: CONTENTS.reduce((rest, name) => rest - this.bytesIn(name), this.bytesIn('.')),
      promised: promisedBytes(this.budget()),
    };
  }

  /** @throws the disk's error */
  measure(): Promise<void> {
    return this.#inTurn(async () => {
      // Chunks are many, and their store knows their sizes.
      const folders = await allocatedBytes(this.#root, path.join(this.#root, 'chunks', 'blocks'));
      this.#space = await this.#disk.space(this.#root);
      this.#folders = folders;
      this.#chunksThen = this.#chunks.allocatedBytes;
      this.limitChunks();
    });
  }

  /** Call it when the size or the demands have changed. */
  limitChunks(): void {
    this.#chunks.maxBytes = Math.max(0, this.#chunks.usedBytes + roomForChunks(this.budget()));
  }
}
