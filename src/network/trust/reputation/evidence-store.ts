import { join } from 'node:path';
import { MalformedError } from '../../../lib/codec/index.ts';
import { type Disk, realDisk, replaceFile } from '../../../lib/disk/index.ts';
import { decodeEvidence, type Evidence, encodeEvidence, evidenceId, verifyEvidence } from './evidence.ts';

/** Maximum number of stored double votes. */
const MAX_KEPT = 1_000;
/** Maximum number of stored double votes per key. One is enough to convict it. */
const MAX_PER_KEY = 3;

/** Stores evidence on disk, one file for each double vote. The first evidence against a key is always stored. */
export class EvidenceStore {
  readonly #dir: string;
  readonly #fs: Disk;
  readonly #maxKept: number;
  /** By voter, then by id. The key with the newest evidence is the last. */
  readonly #kept = new Map<string, Map<string, Evidence>>();
  readonly #listeners: (() => void)[] = [];

  private constructor(dir: string, fs: Disk, maxKept: number) {
    this.#dir = dir;
    this.#fs = fs;
    this.#maxKept = maxKept;
  }

  /** Opens the store in a folder, which is created if needed. Invalid and incomplete files are ignored. */
  static async open(
    dir: string,
    { fs = realDisk, maxKept = MAX_KEPT }: { readonly fs?: Disk; readonly maxKept?: number } = {},
  ): Promise<EvidenceStore> {
    const store = new EvidenceStore(dir, fs, maxKept);
    await store.#fs.mkdir(dir, { recursive: true });
    for (const name of await store.#fs.readdir(dir)) {
      if (!name.endsWith('.evidence')) continue;
      try {
        store.#remember(decodeEvidence(await store.#fs.readFile(join(dir, name))));
      } catch (error) {
        if (!(error instanceof MalformedError)) throw error;
      }
    }
    return store;
  }

  /**
   * Stores evidence. Returns false if there is evidence for this double vote already, or enough against this key. Throws RangeError when it is not valid.
   */
  async add(evidence: Evidence): Promise<boolean> {
    if (!verifyEvidence(evidence)) throw new RangeError('the two votes do not contradict each other');
    const known = this.#kept.get(evidence.a.vote.voter);
    const id = evidenceId(evidence);
    if (known !== undefined && (known.has(id) || known.size >= MAX_PER_KEY)) return false;
    this.#remember(evidence);
    try {
      await replaceFile(this.#fs, this.#path(id), encodeEvidence(evidence));
    } catch (error) {
      this.#forget(evidence.a.vote.voter, id);
      throw error;
    }
    for (const listener of this.#listeners) listener();
    while (this.list().length > this.#maxKept) await this.#dropOne();
    return true;
  }

  /** Whether there is evidence against a stake key. */
  has(voter: string): boolean {
    return this.#kept.has(voter);
  }

  list(): readonly Evidence[] {
    return [...this.#kept.values()].flatMap((ofKey) => [...ofKey.values()]);
  }

  /** Called after evidence was added. */
  onAdded(listener: () => void): void {
    this.#listeners.push(listener);
  }

  #remember(evidence: Evidence): void {
    const { voter } = evidence.a.vote;
    const ofKey = this.#kept.get(voter) ?? new Map<string, Evidence>();
    this.#kept.delete(voter);
    this.#kept.set(voter, ofKey.set(evidenceId(evidence), evidence));
  }

  #forget(voter: string, id: string): void {
    const ofKey = this.#kept.get(voter);
    ofKey?.delete(id);
    if (ofKey?.size === 0) this.#kept.delete(voter);
  }

  /** Evicts one entry of the key with the most evidence. Ties go to the key with the oldest evidence. */
  async #dropOne(): Promise<void> {
    let most: readonly [voter: string, ofKey: ReadonlyMap<string, Evidence>] | undefined;
    for (const entry of this.#kept) if (entry[1].size > (most?.[1].size ?? 0)) most = entry;
    const [id] = most?.[1].keys() ?? [];
    if (most === undefined || id === undefined) return;
    this.#forget(most[0], id);
    await this.#fs.unlink(this.#path(id));
  }

  #path(id: string): string {
    return join(this.#dir, `${id}.evidence`);
  }
}
