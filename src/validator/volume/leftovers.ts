import { rm } from 'node:fs/promises';
import path from 'node:path';
import type { Logger } from 'pino';
import { namesIn } from '../../lib/disk/index.ts';
import { versionOfDigest } from '../../network/chunks/index.ts';
import { type Charter, keptModelsOf } from '../../network/membership/index.ts';
import type { ValidatorEvents } from '../events.ts';
import type { World } from '../world.ts';
import type { CertificateStore } from './certificates.ts';
import type { HistoryStore } from './history-store.ts';

const minute = 60_000;
/** A Model can leave a charter by mistake and come back. Its checkpoints are then all that is left of it. */
const KEEP_MS = 24 * 60 * minute;
const KEEP_IF_FULL_MS = minute;

/** Deletes the folders of Models that are gone. */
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

  /**
   * Call it regularly.
   * @param uids of all Models; undefined if they are not known
   * @returns the uids whose folders were deleted
   */
  async sweep(uids: readonly string[] | undefined, isFull: boolean): Promise<readonly string[]> {
    const now = this.#world.monotonic();
    const gone = (await namesIn(this.#world.disk, this.#folder)).filter((uid) => uids?.includes(uid) === false);
    this.#goneSince = new Map(gone.map((uid) => [uid, this.#goneSince.get(uid) ?? now]));
    const deleted: string[] = [];
    for (const [uid, since] of this.#goneSince) {
      if (now - since < (isFull ? KEEP_IF_FULL_MS : KEEP_MS)) continue;
      await rm(path.join(this.#folder, uid), { recursive: true, force: true });
      this.#log.info({ uid, folder: this.#folder }, 'deleted the files of a model that is gone');
      deleted.push(uid);
    }
    return deleted;
  }
}

export interface SweepComponents {
  readonly options: { readonly stateDir: string };
  readonly state: { readonly certificates: CertificateStore; readonly history: HistoryStore };
  readonly events: ValidatorEvents;
  readonly world: Pick<World, 'disk' | 'monotonic'>;
  readonly log: Logger;
}

/** @param charter undefined if it may lack Models */
type Sweep = (
  charter: (Pick<Charter, 'models' | 'chain'> & Partial<Pick<Charter, 'members'>>) | undefined,
  isFull: boolean,
) => Promise<void>;

/** Returns a function, to be called regularly, that removes what deleted Models have left on the volume and in memory. */
export function leftoverSweep({ options, state, events, world, log }: SweepComponents): Sweep {
  const checkpoints = new Leftovers(path.join(options.stateDir, 'models'), world, log);
  const certificates = new Leftovers(path.join(options.stateDir, 'certificates'), world, log);
  return async (charter, isFull) => {
    const uids = charter?.models.map(({ uid }) => uid).concat(keptModelsOf(charter));
    for (const uid of await checkpoints.sweep(uids, isFull)) {
      state.history.forget(uid);
      if (state.certificates.list(uid).length === 0) events.emit('forgotten', uid);
    }
    // A buyer asks for the certificate of a result after the model of the job has left the charter.
    const results = new Set(charter?.chain?.work?.map(({ result }) => result && `${versionOfDigest(result.version)}`));
    const sold = state.certificates.list().flatMap(({ model, version }) => (results.has(version) ? model : []));
    // Certificates are too small to make room on a full volume.
    for (const uid of await certificates.sweep(uids?.concat(sold), false)) {
      state.certificates.forget(uid);
      events.emit('forgotten', uid);
    }
  };
}
