import type { Logger } from 'pino';
import { z } from 'zod';
import { deepEqual } from '../../lib/base/index.ts';
import { decodeChecked, encode, MalformedError } from '../../lib/codec/index.ts';
import { isVolumeFull, readIfThere, replaceFile } from '../../lib/disk/index.ts';
import { parseBlockCid } from '../../network/chunks/index.ts';
import type { World } from '../world.ts';
import type { WantedUpload } from './wanted.ts';

const minute = 60_000;
/** How long data outlive their last Model, which may be deleted and created again. */
const KEEP_WHOLE_MS = minute;
/** How long an interrupted upload can be resumed without a Model. */
const KEEP_PARTIAL_MS = 60 * minute;

/** By the uid of a Model: what it named when all of its uploads were last whole. */
const lastWholeSchema = z.record(z.string(), z.array(z.string().refine(parseBlockCid)));
type LastWhole = z.output<typeof lastWholeSchema>;

interface Held {
  readonly blocks: Iterable<string>;
  readonly isWhole: boolean;
  /** False for one that was kept until now. */
  readonly isKept: boolean;
}

/** Decides which uploads stay on a validator, and when the blocks of others go. */
export class Retention {
  readonly #file: string;
  readonly #world: Pick<World, 'disk' | 'monotonic'>;
  #lastWhole: LastWhole = {};
  #saved: LastWhole = {};
  /** The kept uploads that a charter has named since the start. */
  #seen: ReadonlySet<string> = new Set();
  #deadlines: ReadonlyMap<string, number> = new Map();

  private constructor(file: string, world: Pick<World, 'disk' | 'monotonic'>) {
    this.#file = file;
    this.#world = world;
  }

  /** @throws the disk's error */
  static async open(file: string, world: Pick<World, 'disk' | 'monotonic'>, log: Logger): Promise<Retention> {
    const retention = new Retention(file, world);
    const bytes = await readIfThere(world.disk, file);
    try {
      if (bytes !== undefined)
        retention.#saved = decodeChecked(bytes, lastWholeSchema, { what: file, maxBytes: 2 ** 20 });
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
      log.warn({ file, err: error }, 'cannot be read and is ignored');
    }
    retention.#lastWhole = retention.#saved;
    return retention;
  }

  /** Call it under a charter that may lack uploads. What is missing afterwards was not seen to be removed. */
  pause(): void {
    this.#seen = new Set();
  }

  /**
   * Those that are wanted, and those that a Model had before, until its new ones are whole.
   * @param models uids of Models, also of those without uploads
   */
  async kept(
    wanted: readonly WantedUpload[],
    models: readonly string[],
    isWhole: (upload: string) => boolean,
  ): Promise<ReadonlySet<string>> {
    const next: LastWhole = {};
    const byModel = Map.groupBy(wanted, ({ model }) => model);
    for (const uid of new Set([...models, ...byModel.keys()])) {
      const named = (byModel.get(uid) ?? []).map(({ cid }) => cid);
      const before = this.#lastWhole[uid] ?? [];
      // A rollback of the CRDs prunes the fields that name uploads.
      const mayBePruned = named.length < before.length && before.some((cid) => !this.#seen.has(cid));
      const uploads = named.every(isWhole) && !mayBePruned ? named : before;
      if (uploads.length > 0) next[uid] = uploads;
    }
    const [current, earlier] = [wanted.map(({ cid }) => cid), Object.values(next).flat()];
    this.#seen = new Set([...current, ...earlier.filter((cid) => this.#seen.has(cid))]);
    this.#lastWhole = next;
    try {
      if (!deepEqual(next, this.#saved)) await replaceFile(this.#world.disk, this.#file, encode(next));
      this.#saved = next;
    } catch (error) {
      if (!isVolumeFull(error)) throw error; // deleting must go on, and the next call writes it
    }
    return new Set([...current, ...earlier]);
  }

  /**
   * The blocks to delete now. Those of no known upload, as after a restart, count as parts of an interrupted one.
   * @param isFull their room is needed, so none waits for its time
   */
  expired(stored: readonly string[], uploads: readonly Held[], isFull: boolean): readonly string[] {
    const now = this.#world.monotonic();
    const keepMs = new Map<string, number>();
    for (const { blocks, isWhole, isKept } of uploads) {
      const ms = isKept ? Number.POSITIVE_INFINITY : isWhole ? KEEP_WHOLE_MS : KEEP_PARTIAL_MS;
      for (const name of blocks) keepMs.set(name, Math.max(ms, keepMs.get(name) ?? 0));
    }
    const deadlines = new Map<string, number>();
    for (const name of stored) {
      const ms = keepMs.get(name);
      if (ms === undefined) deadlines.set(name, this.#deadlines.get(name) ?? now + KEEP_PARTIAL_MS);
      else if (Number.isFinite(ms)) deadlines.set(name, now + ms);
    }
    this.#deadlines = deadlines;
    return [...deadlines].filter(([, at]) => isFull || at <= now).map(([name]) => name);
  }
}
