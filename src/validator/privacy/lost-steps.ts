/** Counts the leased steps that restarts of this validator have cost. The count is only shown: no step is ever taken because of it. */
import path from 'node:path';
import { z } from 'zod';
import { deepEqual } from '../../lib/base/index.ts';
import { jsonIfValid } from '../../lib/codec/index.ts';
import { type Disk, readIfThere, replaceFile } from '../../lib/disk/index.ts';

const schema = z.object({ left: z.int().min(0), lost: z.int().min(0) });
type Counts = z.output<typeof schema>;

export class LostSteps {
  readonly #folder: string;
  readonly #disk: Disk;
  readonly #saved = new Map<string, Counts>();

  /** @param folder has a folder for each Model */
  constructor(folder: string, disk: Disk) {
    this.#folder = folder;
    this.#disk = disk;
  }

  of(uid: string): number {
    return this.#saved.get(uid)?.lost ?? 0;
  }

  /**
   * Call it regularly, and before the process ends.
   * @param steps those that are left, by the uid of each private Model
   * @throws the disk's error
   */
  async save(steps: ReadonlyMap<string, number>): Promise<void> {
    for (const uid of this.#saved.keys()) if (!steps.has(uid)) this.#saved.delete(uid);
    for (const [uid, left] of steps) {
      const file = path.join(this.#folder, path.basename(uid), 'lease.json');
      const known = this.#saved.get(uid);
      const before = known ?? jsonIfValid(await readIfThere(this.#disk, file), schema) ?? { left: 0, lost: 0 };
      const counts = { left, lost: before.lost + (known === undefined ? before.left : 0) };
      if (!deepEqual(counts, before)) await replaceFile(this.#disk, file, Buffer.from(JSON.stringify(counts)));
      this.#saved.set(uid, counts);
    }
  }
}
