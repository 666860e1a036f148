import { type Clock, oneAtATime } from '../../lib/base/index.ts';
import { CHECKSUM_BYTES, type Disk, errorCode, isVolumeFull, replaceFile } from '../../lib/disk/index.ts';

/** The file is written whenever this many bytes were hashed, so a process that is killed leaves about as many to hash again. */
export const MAX_UNSAVED_BYTES = 128 * 1024 * 1024;
/** The blocks of a base are linked some time after the start. A checksum that no block has claimed by this time is not saved again. */
const CLAIM_MS = 3_600_000;

interface ChecksumFileOptions {
  readonly disk: Disk;
  /** The folder of the store. */
  readonly dir: string;
  readonly clock: Pick<Clock, 'monotonic'>;
  /** The checksums of the blocks that are in the store and were checked. */
  readonly current: () => readonly string[];
}

/**
 * Passes checksums on to the next process, in the file `checksums`. It is a plain list of them, since each is valid by itself and for
 * ever. A file that is old, damaged, missing or of another validator only means that more blocks are hashed.
 */
export class ChecksumFile {
  readonly #options: ChecksumFileOptions;
  readonly #openedAt: number;
  readonly #unclaimed = new Set<string>();
  readonly #inTurn = oneAtATime();
  #unsavedBytes = 0;

  constructor(options: ChecksumFileOptions) {
    this.#options = options;
    this.#openedAt = options.clock.monotonic();
  }

  async load(): Promise<void> {
    const { disk, dir } = this.#options;
    try {
      const file = Buffer.from(await disk.readFile(`${dir}/checksums`));
      for (let at = 0; at < file.length; at += CHECKSUM_BYTES)
        this.#unclaimed.add(file.toString('latin1', at, at + CHECKSUM_BYTES));
    } catch (error) {
      if (errorCode(error) === undefined) throw error;
    }
  }

  /** Whether an earlier process has left this checksum. From now on, it is saved only while its block is in the store. */
  claim(checksum: string): boolean {
    return this.#unclaimed.delete(checksum);
  }

  /** Notes that a block of this size has got a checksum that is not in the file. */
  added(bytes: number): void {
    this.#unsavedBytes += bytes;
    if (this.#unsavedBytes >= MAX_UNSAVED_BYTES) void this.save();
  }

  /** Writes the file if there are new checksums, and waits for earlier writes. */
  save(): Promise<void> {
    const hasNews = this.#unsavedBytes > 0;
    this.#unsavedBytes = 0;
    return this.#inTurn(async () => {
      if (hasNews) await this.#write();
    });
  }

  async #write(): Promise<void> {
    const { disk, dir, clock, current } = this.#options;
    if (clock.monotonic() - this.#openedAt >= CLAIM_MS) this.#unclaimed.clear();
    const file = Buffer.from([...new Set([...current(), ...this.#unclaimed])].join(''), 'latin1');
    try {
      await replaceFile(disk, `${dir}/checksums`, file, { temporary: `${dir}/tmp/checksums` });
    } catch (error) {
      // Other writers report a full or broken disk. The next save tries again.
      if (errorCode(error) === undefined && !isVolumeFull(error)) throw error;
      this.#unsavedBytes ||= 1;
    }
  }
}
