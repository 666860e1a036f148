import { rm } from 'node:fs/promises';
import path from 'node:path';
import type { Logger } from 'pino';
import { namesIn } from '../../lib/disk/index.ts';
import type { World } from '../world.ts';

const minute = 60_000;
/** A Model can leave a charter by mistake and come back. Its checkpoints are then all that is left of it. */
const KEEP_MS = 24 * 60 * minute;
const KEEP_IF_FULL_MS = minute;

/** Deletes the checkpoints and learning curves of Models that are gone. */
export class Leftovers {
  readonly #folder: string;
  readonly #world: Pick<World, 'disk' | 'monotonic'>;
  readonly #log: Logger;
  #goneSince: ReadonlyMap<string, number> = new Map();

  /** @param folder has a folder for each uid */
  constructor(folder: string, world: Pick<World, 'disk' | 'monotonic'>, log: Logger) {
    this.#folder = folder;
    this.#world = world;
    this.#log = log;
  }

  /** Call it regularly. @param uids of all Models; undefined if they are not known */
  async sweep(uids: readonly string[] | undefined, isFull: boolean): Promise<void> {
    const now = this.#world.monotonic();
    const gone = (await namesIn(this.#world.disk, this.#folder)).filter((uid) => uids?.includes(uid) === false);
    this.#goneSince = new Map(gone.map((uid) => [uid, this.#goneSince.get(uid) ?? now]));
    for (const [uid, since] of this.#goneSince) {
      if (now - since < (isFull ? KEEP_IF_FULL_MS : KEEP_MS)) continue;
      await rm(path.join(this.#folder, uid), { recursive: true, force: true });
      this.#log.info({ uid }, 'deleted the checkpoints of a model that is gone');
    }
  }
}
