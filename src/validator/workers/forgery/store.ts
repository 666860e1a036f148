import { join } from 'node:path';
import type { Logger } from 'pino';
import { oneAtATime } from '../../../lib/base/index.ts';
import { encode } from '../../../lib/codec/index.ts';
import { type Disk, namesIn, readIfThere, removeIfThere, replaceFile, syncFolder } from '../../../lib/disk/index.ts';
import { ZERO_ADDRESS } from '../../../market/chain/index.ts';
import { type ForgeryReport, workDigest } from '../../../network/overlay/index.ts';
import { accusedKey, decodeWorkEvidence, type WorkEvidence } from './evidence.ts';

/** Of evidence that does not fit on the volume. One piece may be larger. */
const MAX_UNSAVED_BYTES = 128 * 2 ** 20;

/**
 * - `replaying`: it is in the host's queue of replays. After a restart it is `suspect`
 * - `suspect`: that replay has found a wrong result, or has not ended
 * - `failed`: the result is wrong, but costs no deposit
 * - `proven`: this validator has examined it, and votes for a verdict
 */
export type EvidenceState = 'replaying' | 'suspect' | 'failed' | 'proven';

type Summary = ForgeryReport & { readonly worker: string; readonly hasDeposit: boolean };
export type KeptEvidence = Summary & { readonly state: EvidenceState };

const FINAL_STATES: readonly EvidenceState[] = ['failed', 'proven'];

interface Entry {
  readonly report: Summary;
  state: EvidenceState | 'removed';
  /** Its name on the volume. */
  file?: string;
  unsaved?: Uint8Array | undefined;
  /** Peers fetch it in many parts. */
  cached?: WeakRef<Uint8Array>;
}

export interface ForgeryStoreOptions {
  readonly folder: string;
  readonly disk: Disk;
  /** Of all files. */
  readonly maxBytes: () => number;
  /** {@link ForgeryStore.save} is due. */
  readonly onChange: () => void;
  readonly log: Logger;
}

/** Evidence against workers, one file each. Changes have their effect at once, also if the volume is full. */
export class ForgeryStore {
  readonly #options: ForgeryStoreOptions;
  readonly #entries = new Set<Entry>();
  readonly #inTurn = oneAtATime();

  private constructor(options: ForgeryStoreOptions) {
    this.#options = options;
  }

  /** Deletes damaged and unfinished files. */
  static async open(options: ForgeryStoreOptions): Promise<ForgeryStore> {
    const { folder, disk, log } = options;
    const store = new ForgeryStore(options);
    for (const file of await namesIn(disk, folder)) {
      try {
        const bytes = await disk.readFile(join(folder, file));
        const report = reportOf(decodeWorkEvidence(bytes), bytes);
        const entry: Entry = { report, state: FINAL_STATES.find((one) => file.endsWith(`.${one}`)) ?? 'suspect', file };
        if (file === fileOf(entry)) store.#entries.add(entry);
        else await removeIfThere(disk, join(folder, file));
      } catch (error) {
        log.warn({ err: error, file }, 'evidence against a worker cannot be read, and is deleted');
        await removeIfThere(disk, join(folder, file));
      }
    }
    return store;
  }

  list(...states: readonly EvidenceState[]): readonly KeptEvidence[] {
    return [...this.#entries].flatMap(({ report, state }) =>
      state !== 'removed' && states.includes(state) ? { ...report, state } : [],
    );
  }

  /** @returns its id */
  add(evidence: WorkEvidence, state: EvidenceState): string {
    const unsaved = encode(evidence);
    const report = reportOf(evidence, unsaved);
    if (this.#find(report.id) === undefined) this.#entries.add({ report, state, unsaved });
    this.set(report.id, state);
    return report.id;
  }

  set(id: string, state: EvidenceState | 'removed'): void {
    const entry = this.#find(id);
    if (entry !== undefined) entry.state = state;
    this.#options.onChange();
  }

  /** Undefined if it is unknown or damaged. Damaged evidence is removed, so that it is fetched again. */
  read(id: string): Promise<Uint8Array | undefined> {
    const { disk, folder } = this.#options;
    return this.#inTurn(async () => {
      const entry = this.#find(id);
      const held = entry?.unsaved ?? entry?.cached?.deref();
      if (held !== undefined || entry?.file === undefined) return held;
      const bytes = await readIfThere(disk, join(folder, entry.file));
      if (bytes === undefined || workDigest(bytes) !== id) return void this.set(id, 'removed');
      entry.cached = new WeakRef(bytes);
      return bytes;
    });
  }

  /** Brings the files up to date. @throws the disk's error */
  save(): Promise<void> {
    return this.#inTurn(async () => {
      // Removals and renames come first, since they work on a full volume.
      const isWrite = ({ state, unsaved }: Entry): number => Number(state !== 'removed' && unsaved !== undefined);
      try {
        for (const entry of [...this.#entries].sort((a, b) => isWrite(a) - isWrite(b))) await this.#save(entry);
      } finally {
        this.#limitMemory();
      }
    });
  }

  #find(id: string): Entry | undefined {
    return [...this.#entries].find(({ report, state }) => report.id === id && state !== 'removed');
  }

  async #save(entry: Entry): Promise<void> {
    const { disk, folder, maxBytes } = this.#options;
    const file = fileOf(entry);
    if (entry.state === 'removed') {
      if (entry.file !== undefined) await removeIfThere(disk, join(folder, entry.file));
      this.#entries.delete(entry);
    } else if (entry.unsaved !== undefined) {
      if (sizeOf([...this.#entries].filter((one) => one.file || one === entry)) > maxBytes()) return;
      await replaceFile(disk, join(folder, file), entry.unsaved);
      entry.file = file;
      entry.unsaved = undefined;
    } else if (entry.file !== undefined && entry.file !== file) {
      await disk.rename(join(folder, entry.file), join(folder, file));
      entry.file = file;
      await syncFolder(disk, folder);
    }
  }

  /** The planner of rounds limits those that are being replayed. */
  #limitMemory(): void {
    const held = [...this.#entries].filter(
      ({ unsaved, state }) => unsaved && state !== 'replaying' && state !== 'removed',
    );
    for (const [at, entry] of held.entries()) {
      if (at === 0 || sizeOf(held.slice(0, at + 1)) <= MAX_UNSAVED_BYTES) continue;
      this.#entries.delete(entry);
      this.#options.log.warn(entry.report, 'there is no room for evidence against a worker; raise storage.size');
    }
  }
}

const sizeOf = (entries: readonly Entry[]): number => entries.reduce((sum, { report }) => sum + report.bytes, 0);

const fileOf = ({ report, state }: Entry): string =>
  `${report.id}.${FINAL_STATES.find((one) => one === state) ?? 'suspect'}`;

const reportOf = (evidence: WorkEvidence, bytes: Uint8Array): Summary => ({
  id: workDigest(bytes),
  key: accusedKey(evidence),
  model: evidence.model,
  bytes: bytes.byteLength,
  worker: evidence.worker,
  hasDeposit: evidence.owner !== ZERO_ADDRESS,
});
