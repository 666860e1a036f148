import path from 'node:path';
import { z } from 'zod';
import { deepEqual, oneAtATime } from '../../lib/base/index.ts';
import { namesIn, readIfThere, realDisk, replaceFile } from '../../lib/disk/index.ts';
import { type ChunkStore, parseBlockCid } from '../../network/chunks/index.ts';
import { reportedMetrics, StoredVersionReport } from '../../network/overlay/index.ts';

const FILE = 'history.json';

/** The versions that were trained since the last change of data or spec. */
const Run = z.object({
  /** Of the data and the spec. */
  digest: z.string(),
  /** The number of the first of its versions that was the best here. */
  from: z.int(),
  /** With `data.probe: own`, no manifest names the best version, so this is how a validator knows it after a restart. */
  best: StoredVersionReport.pick({ cid: true, age: true }).exactOptional(),
  /** That of its best version. It only falls within a run. */
  validationLoss: z.number().exactOptional(),
  /** Of the last of its best versions that was measured. */
  score: z.object({ metrics: reportedMetrics, baseline: reportedMetrics }).exactOptional(),
});
export type Run = z.output<typeof Run>;

const History = z.object({
  v: z.literal(1),
  /** The version that has passed the gate, or the pinned one. Without a gate, every best version passes. */
  approved: StoredVersionReport.exactOptional(),
  /** The approved versions before it, one for each change or rollback. The one that answered last comes first. */
  earlier: z.array(StoredVersionReport).readonly(),
  run: Run.exactOptional(),
});
/** What a validator remembers of the versions that have answered for a model. */
export type History = Readonly<z.output<typeof History>>;

export const EMPTY_HISTORY: History = { v: 1, earlier: [] };

/** The history of each model, on disk as `<model uid>/history.json` beside its checkpoints. */
export class HistoryStore {
  readonly #folder: string;
  readonly #current = new Map<string, History>();
  readonly #saved = new Map<string, History>();
  readonly #inTurn = oneAtATime();

  private constructor(folder: string) {
    this.#folder = folder;
  }

  /** Opens the folder. A file that cannot be read is ignored, since the charter and the other validators name the same versions. */
  static async open(
    folder: string,
    blocks: Pick<ChunkStore, 'check'>,
    onUnreadable: (file: string, error: unknown) => void,
  ): Promise<HistoryStore> {
    const store = new HistoryStore(folder);
    for (const uid of await namesIn(realDisk, folder)) {
      const file = path.join(folder, uid, FILE);
      try {
        const bytes = await readIfThere(realDisk, file);
        if (bytes === undefined) continue;
        const history = History.parse(JSON.parse(Buffer.from(bytes).toString()));
        store.#current.set(uid, await withoutDeleted(history, blocks));
        store.#saved.set(uid, history);
      } catch (error) {
        onUnreadable(file, error);
      }
    }
    return store;
  }

  of(uid: string): History {
    return this.#current.get(uid) ?? EMPTY_HISTORY;
  }

  /** Changes a history in memory. {@link HistoryStore.save} writes it. */
  set(uid: string, history: History): void {
    if (!deepEqual(history, this.of(uid))) this.#current.set(uid, history);
  }

  /** Forgets a model whose folder was deleted. */
  forget(uid: string): void {
    this.#current.delete(uid);
    this.#saved.delete(uid);
  }

  get isSaved(): boolean {
    return [...this.#current].every(([uid, history]) => this.#saved.get(uid) === history);
  }

  /** Writes the histories that have changed. */
  save(): Promise<void> {
    return this.#inTurn(async () => {
      for (const [uid, history] of this.#current) {
        if (this.#saved.get(uid) === history) continue;
        const file = path.join(this.#folder, path.basename(uid), FILE);
        await replaceFile(realDisk, file, Buffer.from(JSON.stringify(history)));
        this.#saved.set(uid, history);
      }
    });
  }
}

/**
 * Leaves out the versions whose manifests are no longer on the volume. Release 0.4.0 deletes versions and leaves the file as it is, so
 * after a rollback and another upgrade, a gate would insist on a version that nobody has. A version that has only lost chunks stays.
 */
async function withoutDeleted(history: History, blocks: Pick<ChunkStore, 'check'>): Promise<History> {
  const { approved, earlier, ...rest } = history;
  const here = new Set<string>();
  for (const { cid } of [approved ?? [], earlier].flat()) {
    const manifest = parseBlockCid(cid);
    if (manifest !== undefined && (await blocks.check(manifest))) here.add(cid);
  }
  const next = {
    ...rest,
    ...(approved !== undefined && here.has(approved.cid) && { approved }),
    earlier: earlier.filter(({ cid }) => here.has(cid)),
  };
  return deepEqual(next, history) ? history : next;
}
