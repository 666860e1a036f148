import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { oneAtATime } from '../../../lib/base/index.ts';
import { type Disk, errorCode, realDisk, syncFolder, writeSynced } from '../../../lib/disk/index.ts';
import { isNoteVote } from '../votes/note-vote.ts';
import { recordNote } from './note-history.ts';
import {
  DoubleVoteError,
  type Intent,
  ProtectionCorruptError,
  ProtectionTakenError,
  TooFarError,
} from './protection-errors.ts';
import {
  canContinue,
  combined,
  encodeState,
  entriesOf,
  modelOf,
  readStamp,
  readState,
  type Stamp,
  stampText,
} from './protection-state.ts';
import { contradicting, type SignedAges, sameAges, UNKNOWN_VERSION, withVote } from './signed-ages.ts';

/** The disk functions that the store uses. Files are never renamed. */
export type ProtectionDisk = Pick<Disk, 'mkdir' | 'open' | 'readdir' | 'readFile' | 'unlink'>;

/** Number of state files that are kept. */
const MAX_STATE_FILES = 8;

/** Maximum number of new models per hour, and of models in total. A compromised validator could invent models to fill the store. */
const MAX_NEW_MODELS_PER_HOUR = 300;
const MAX_MODELS = 10_000;
const HOUR_MS = 3_600_000;

export interface ProtectionOptions {
  readonly fs?: ProtectionDisk;
  /** Unix milliseconds. */
  readonly now?: () => number;
}

/**
 * Slashing protection: stores the last votes for every model, so that a key never signs two different votes for one height. It does not matter in
 * which format a vote is signed.
 *
 * On disk: files `state-<seq>` with one line of JSON and its SHA-256, which are never overwritten. To record a vote, the store creates the file
 * with the next number (O_EXCL), writes and syncs it, and syncs the folder. Only then is the vote signed. For the notes of
 * common rounds, see note-history.ts.
 *
 * Guarantees
 * - A crash at any step leaves either the old or the new state. An incomplete file (too short, or with NUL bytes) is recognised. Its vote was
 *   never signed, because it was not synced, so the state before it is used.
 * - When a complete file has a wrong checksum, it was damaged later. Then nothing is signed ({@link ProtectionCorruptError}).
 * - Two stores on one folder cannot both sign. Opening a store writes a state with a new owner. A store that finds a newer state of another owner
 *   stops permanently with {@link ProtectionTakenError}. If two write the same number, O_EXCL makes one of them fail.
 * - A single vote far ahead does not block the ages below it ({@link withVote}).
 * - A store that may lack votes, because its folder is new or was restored from a snapshot, has a new {@link ProtectionStore.record}. The caller
 *   then finds out for which ages the key may have voted, and passes them as `unsureUpTo`.
 *
 * Assumes that the file system supports O_EXCL and fsync, as local ones and NFS from version 3 do.
 */
export class ProtectionStore {
  readonly #dir: string;
  readonly #fs: ProtectionDisk;
  readonly #now: () => number;
  readonly #publicKey: string;
  #record: string = randomUUID();
  #unmarked = false;
  /** Of the newest state that was found when the store was opened. */
  previous: Stamp | undefined;
  #seq = 0;
  #signed: ReadonlyMap<string, SignedAges> = new Map();
  /** When the lowest entry of a model last changed. */
  readonly #changedAt = new Map<string, number>();
  #openedAt = 0;
  #newModels: readonly number[] = [];
  readonly #inTurn = oneAtATime();
  #taken = false;

  private constructor(dir: string, publicKey: string, { fs = realDisk, now = Date.now }: ProtectionOptions) {
    this.#dir = dir;
    this.#publicKey = publicKey;
    this.#fs = fs;
    this.#now = now;
  }

  /**
   * Opens the store of a key in a folder, which is created if needed. Earlier processes that use it stop signing.
   * @throws ProtectionCorruptError when the state is damaged or belongs to another key
   */
  static async open(dir: string, publicKey: string, options: ProtectionOptions = {}): Promise<ProtectionStore> {
    const store = new ProtectionStore(dir, publicKey, options);
    await store.#fs.mkdir(dir, { recursive: true });
    const { newest, owner } = await store.#load();
    store.#seq = newest;
    store.#begin(owner);
    await store.#append(store.#signed);
    // From here on every earlier owner finds our state and stops. Read again what it recorded during our first read.
    const { taught } = await store.#load();
    // A newer state belongs to a later owner, even when the file is incomplete. Continuing after it would mean that both sign.
    await store.#assertOwned();
    if (taught) {
      store.#record = randomUUID();
      await store.#append(store.#signed);
    }
    await store.#prune();
    return store;
  }

  /** What is recorded for a key, without opening the store: its signer keeps running. @throws ProtectionCorruptError */
  static async read(dir: string, publicKey: string, options: ProtectionOptions = {}): Promise<readonly Intent[]> {
    const store = new ProtectionStore(dir, publicKey, options);
    await store.#load();
    return store.history();
  }

  /**
   * Records a vote on disk, then calls `sign`. A recorded vote can be signed again.
   * @param unsureUpTo the key may have voted up to this age with another store, or with a later state of this one that was lost
   * @throws DoubleVoteError, TooFarError, ProtectionTakenError, or the disk's error; in each case nothing was signed
   */
  async protect<T>(intent: Intent, sign: () => T | Promise<T>, unsureUpTo = 0): Promise<T> {
    return this.#inTurn(async () => {
      await (isNoteVote(intent) ? this.#recordNote(intent) : this.#checkAndRecord(intent, unsureUpTo));
      return sign();
    });
  }

  /** Whether this store has noticed that another signer uses the folder now. */
  get taken(): boolean {
    return this.#taken;
  }

  /**
   * Identifies a record without gaps. It is the same as at the last start if the signer shut down cleanly a short time ago. Otherwise it is new:
   * the key may have signed votes that are not in this store.
   */
  get record(): string {
    return this.#record;
  }

  /** Whether the votes were recorded by release 0.1.0, which did not mark a clean shutdown. */
  get unmarked(): boolean {
    return this.#unmarked;
  }

  /** Everything that is recorded, see signed-ages.ts. */
  history(): readonly Intent[] {
    return entriesOf(this.#signed);
  }

  /** Imports votes that the key has signed with another store. @throws ProtectionTakenError or the disk's error */
  async importVotes(history: readonly Intent[]): Promise<void> {
    await this.#inTurn(async () => {
      if (this.#taken) throw new ProtectionTakenError(this.#dir);
      await this.#assertOwned();
      const next = combined(this.#signed, history);
      await this.#append(next);
      this.#signed = next;
      await this.#prune();
    });
  }

  /** Records that nothing more is signed, so that the next signer can continue this record. Does nothing if another signer uses the folder. */
  async stop(): Promise<void> {
    await this.#inTurn(async () => {
      if (this.#taken) return;
      await this.#assertOwned();
      await this.#append(this.#signed, true);
      this.#taken = true;
    });
  }

  /** A signer that opens the folder after the last check reads the new line. */
  async #recordNote(intent: Intent): Promise<void> {
    if (this.#taken) throw new ProtectionTakenError(this.#dir);
    await recordNote(this.#dir, intent);
    await this.#assertOwned();
  }

  async #checkAndRecord(intent: Intent, unsureUpTo: number): Promise<void> {
    if (this.#taken) throw new ProtectionTakenError(this.#dir);
    const { age, version } = intent;
    const key = modelOf(intent);
    const signed = this.#signed.get(key) ?? [];
    const contradiction = contradicting(signed, intent);
    if (contradiction !== undefined) throw new DoubleVoteError(intent, contradiction);
    if (signed.some((one) => one.age === age)) {
      await this.#assertOwned();
      return;
    }
    if (age <= unsureUpTo) throw new DoubleVoteError(intent, { age: unsureUpTo, version: UNKNOWN_VERSION });
    const now = this.#now();
    if (signed.length === 0) this.#admitModel(intent, now);
    const ages = withVote(
      signed,
      { age, version },
      Math.max(0, now - (this.#changedAt.get(key) ?? this.#openedAt)) / 1000,
    );
    if (ages === undefined)
      throw new TooFarError(
        `refused to sign a vote for model ${intent.model} at age ${age}: this key has signed too many votes far ahead of each other; ` +
          `it can vote there when the fleet has had time to train that far`,
      );
    await this.#assertOwned();
    const next = new Map(this.#signed).set(key, ages);
    await this.#append(next);
    this.#signed = next;
    if (ages[0]?.age !== signed[0]?.age) this.#changedAt.set(key, now);
    await this.#prune();
  }

  #admitModel({ model }: Intent, now: number): void {
    this.#newModels = this.#newModels.filter((at) => now - at < HOUR_MS);
    if (this.#newModels.length >= MAX_NEW_MODELS_PER_HOUR || this.#signed.size >= MAX_MODELS)
      throw new TooFarError(
        `refused to sign a vote for model ${model}: this key has voted for ${this.#signed.size} models, ` +
          `${this.#newModels.length} of them new within an hour; try again later, or use a new stake key`,
      );
    this.#newModels = [...this.#newModels, now];
  }

  /** Decides whether the record that was found is continued. */
  #begin(owner: string | undefined): void {
    const now = this.#now();
    const last = owner === undefined ? undefined : readStamp(owner);
    this.previous = last;
    if (canContinue(last, now)) this.#record = last.record;
    this.#unmarked = owner !== undefined && last === undefined;
    this.#openedAt = Math.min(last?.at ?? now, now);
  }

  /** Writes and syncs the next state, and checks that no other signer wrote one. */
  async #append(signed: ReadonlyMap<string, SignedAges>, stopped = false): Promise<void> {
    const mine = ++this.#seq;
    const path = this.#path(mine);
    const stamp: Stamp = { record: this.#record, at: this.#now(), stopped };
    const state = { v: 1, owner: stampText(stamp), publicKey: this.#publicKey, signed: entriesOf(signed) } as const;
    try {
      await writeSynced(this.#fs, path, [encodeState(state)], 'wx');
    } catch (error) {
      if (errorCode(error) === 'EEXIST') throw this.#lost();
      await this.#fs.unlink(path).catch(() => undefined); // if it stays, it does no harm: readers skip it, and the next state has the next number
      throw error;
    }
    await syncFolder(this.#fs, this.#dir);
    if ((await this.#sequenceNumbers()).at(-1) !== mine) throw this.#lost();
  }

  /** Removes old states. */
  async #prune(): Promise<void> {
    for (const old of (await this.#sequenceNumbers()).slice(0, -MAX_STATE_FILES))
      await this.#fs.unlink(this.#path(old)).catch(() => undefined); // tried again next time
  }

  async #assertOwned(): Promise<void> {
    if ((await this.#sequenceNumbers()).some((seq) => seq > this.#seq)) throw this.#lost();
  }

  #lost(): ProtectionTakenError {
    this.#taken = true;
    return new ProtectionTakenError(this.#dir);
  }

  /**
   * Reads all states on disk and merges their votes. Returns the newest file number, whether there was any new vote, and the owner in the newest
   * complete state.
   */
  async #load(): Promise<{ readonly newest: number; readonly taught: boolean; readonly owner: string | undefined }> {
    let owner: string | undefined;
    const before = this.#signed;
    const numbers = await this.#sequenceNumbers();
    for (const seq of numbers.toReversed()) {
      const path = this.#path(seq);
      const state = readState(await this.#fs.readFile(path));
      if (state === 'torn') continue;
      if (typeof state === 'string' && owner !== undefined) continue; // an old state is damaged, but newer ones contain its votes
      if (typeof state === 'string') throw new ProtectionCorruptError(path, state);
      owner ??= state.owner;
      if (state.publicKey !== this.#publicKey)
        throw new ProtectionCorruptError(path, `it belongs to the key ${state.publicKey}, not to ${this.#publicKey}`);
      this.#signed = combined(this.#signed, state.signed);
    }
    const taught = [...this.#signed].some(([key, ages]) => !sameAges(ages, before.get(key) ?? []));
    return { newest: numbers.at(-1) ?? 0, taught, owner };
  }

  async #sequenceNumbers(): Promise<number[]> {
    const names = await this.#fs.readdir(this.#dir);
    return names
      .flatMap((name) => /^state-(\d{12})$/.exec(name)?.[1] ?? [])
      .map(Number)
      .sort((a, b) => a - b);
  }

  #path(seq: number): string {
    return join(this.#dir, `state-${String(seq).padStart(12, '0')}`);
  }
}
