/**
 * Counts the leased steps that restarts of this validator have cost: those that the last process had left, and a lease that came too late
 * for it. The count is only shown. No step is ever taken because of it.
 */
import path from 'node:path';
import { z } from 'zod';
import { deepEqual } from '../../lib/base/index.ts';
import { jsonIfValid } from '../../lib/codec/index.ts';
import { type Disk, readIfThere, replaceFile } from '../../lib/disk/index.ts';
import type { PrivacyLedger } from '../../network/membership/index.ts';
import type { LeaseReport } from '../../network/overlay/index.ts';

const count = z.int().min(0);
const schema = z.object({ holder: z.string(), left: count, seen: count, lost: count });
type Saved = z.output<typeof schema>;

interface Counted {
  readonly saved: Saved;
  /** The last process, until a lease of it has been found. */
  readonly earlier: Saved | undefined;
}

export interface Leased {
  readonly uid: string;
  readonly own: Pick<LeaseReport, 'holder' | 'left' | 'seen'>;
  /** Those of the charter. */
  readonly leases: PrivacyLedger['leases'];
}

export class LostSteps {
  readonly #folder: string;
  readonly #disk: Disk;
  readonly #counted = new Map<string, Counted>();

  /** @param folder has a folder for each Model */
  constructor(folder: string, disk: Disk) {
    this.#folder = folder;
    this.#disk = disk;
  }

  of(uid: string): number {
    return this.#counted.get(uid)?.saved.lost ?? 0;
  }

  /** Call it regularly with all private Models, and before the process ends. @throws the disk's error */
  async save(models: readonly Leased[]): Promise<void> {
    for (const uid of this.#counted.keys()) if (!models.some((one) => one.uid === uid)) this.#counted.delete(uid);
    for (const { uid, own, leases } of models) {
      const file = path.join(this.#folder, path.basename(uid), 'lease.json');
      const known = this.#counted.get(uid);
      const earlier = known ? known.earlier : jsonIfValid(await readIfThere(this.#disk, file), schema);
      const missed = earlier && leases.find(({ holder, to }) => holder === earlier.holder && to > earlier.seen);
      const before = known?.saved.lost ?? (earlier ? earlier.lost + earlier.left : 0);
      const saved = { ...own, lost: before + (missed ? missed.to - missed.from : 0) };
      if (!deepEqual(saved, known?.saved)) await replaceFile(this.#disk, file, Buffer.from(JSON.stringify(saved)));
      this.#counted.set(uid, { saved, earlier: missed ? undefined : earlier });
    }
  }
}
