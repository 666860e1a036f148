import { join } from 'node:path';
import { z } from 'zod';
import { ACCUSATION_REASONS } from '../../api/index.ts';
import { oneAtATime } from '../../lib/base/index.ts';
import { decodeChecked, encode, MalformedError } from '../../lib/codec/index.ts';
import { type Disk, namesIn, readIfThere, removeIfThere, replaceFile } from '../../lib/disk/index.ts';
import { accusationId, MAX_ACCUSATION_BYTES } from '../../network/audit/index.ts';
import type { ConvictionReport } from '../../network/overlay/index.ts';

/** More than a charter has members. */
const MAX_CONVICTIONS = 2048;
const RECORD = { what: 'a conviction', maxBytes: 2048 } as const;

/** A stake key that this validator has found guilty. `bytes` is 0 if the proof is not kept. */
export interface Conviction extends ConvictionReport {
  /** The name of the network in what the key has signed. */
  readonly network: string;
  /** Present for a seat of another owner, which must not get one of our validators convicted by listing its key. */
  readonly owner?: string;
}

const recordSchema = z.object({
  id: z.string().regex(/^[0-9a-f]{32}$/),
  reason: z.enum(ACCUSATION_REASONS),
  peerId: z.string(),
  stakeKey: z.string(),
  model: z.string(),
  network: z.string(),
  owner: z.string().exactOptional(),
});

export interface ConvictionStoreOptions {
  readonly disk: Disk;
  /** Of all proofs together. */
  readonly maxBytes: number;
  readonly maxConvictions?: number;
}

/**
 * Stores one conviction for each stake key: a small record, and the accusation that proves it. If the proofs need too much space, the
 * oldest ones are deleted, and their records stay. Nothing is checked again after a restart, since spec and data may have changed.
 */
export class ConvictionStore {
  readonly #folder: string;
  /** Ids of convictions that could not be written. */
  readonly #unsaved = new Set<string>();
  readonly #options: ConvictionStoreOptions;
  /** Oldest first. */
  readonly #kept = new Map<string, Conviction>();
  readonly #listeners: (() => void)[] = [];
  readonly #inTurn = oneAtATime();

  private constructor(folder: string, options: ConvictionStoreOptions) {
    this.#folder = folder;
    this.#options = options;
  }

  /** Opens the store. Records that cannot be read are ignored, and what a crash has left behind is deleted. */
  static async open(folder: string, options: ConvictionStoreOptions): Promise<ConvictionStore> {
    const { disk } = options;
    const store = new ConvictionStore(folder, options);
    const names = new Set(await namesIn(disk, folder));
    for (const name of names) {
      const isOrphan = name.endsWith('.accusation') && !names.has(name.replace(/accusation$/, 'conviction'));
      if (isOrphan || name.endsWith('.tmp')) await removeIfThere(disk, join(folder, name));
      if (!name.endsWith('.conviction')) continue;
      try {
        const record = decodeChecked(await disk.readFile(join(folder, name)), recordSchema, RECORD);
        const bytes = names.has(`${record.id}.accusation`) ? await disk.size(store.#proofFile(record.id)) : 0;
        store.#kept.set(keyOf(record), { ...record, bytes });
      } catch (error) {
        if (!(error instanceof MalformedError)) throw error;
      }
    }
    return store;
  }

  against(key: Pick<Conviction, 'stakeKey' | 'owner'>): Conviction | undefined {
    return this.#kept.get(keyOf(key));
  }

  list(): readonly Conviction[] {
    return [...this.#kept.values()];
  }

  /** Called when a key is convicted, and again when its proof can be sent. */
  onAdded(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /**
   * Convicts a key, unless it is convicted already. That has its effect at once, also if the volume is full. The same call saves it later.
   * @param proof the encoded accusation
   * @throws the disk's error
   */
  async add(found: Omit<Conviction, 'id' | 'bytes'>, proof: Uint8Array): Promise<void> {
    const known = this.against(found);
    if (known !== undefined && !(this.#unsaved.has(known.id) && known.id === accusationId(proof))) return;
    if (known !== undefined) this.#unsaved.delete(known.id);
    const { disk, maxBytes } = this.#options;
    const record = { ...found, id: accusationId(proof) };
    this.#set({ ...record, bytes: 0 });
    await this.#inTurn(async () => {
      await replaceFile(disk, this.#recordFile(record.id), encode(record));
      const bytes = proof.byteLength <= Math.min(maxBytes, MAX_ACCUSATION_BYTES) ? proof.byteLength : 0;
      await this.#makeRoom(bytes);
      if (bytes === 0) return;
      await replaceFile(disk, this.#proofFile(record.id), proof);
      this.#set({ ...record, bytes });
    }).catch((error: unknown) => {
      this.#unsaved.add(record.id);
      throw error;
    });
  }

  /** The encoded accusation; undefined if it is not kept. A damaged one is deleted: passing it on would cost reputation. */
  async proof({ id, bytes }: Conviction): Promise<Uint8Array | undefined> {
    if (bytes === 0) return undefined;
    const proof = await readIfThere(this.#options.disk, this.#proofFile(id));
    if (proof !== undefined && accusationId(proof) === id) return proof;
    for (const one of this.list()) if (one.id === id) await this.#dropProof(one);
    return undefined;
  }

  #set(conviction: Conviction): void {
    this.#kept.set(keyOf(conviction), conviction);
    for (const listener of this.#listeners) listener();
  }

  async #makeRoom(bytes: number): Promise<void> {
    const { disk, maxBytes, maxConvictions = MAX_CONVICTIONS } = this.#options;
    for (const oldest of this.list().slice(0, -maxConvictions)) {
      await this.#dropProof(oldest);
      await removeIfThere(disk, this.#recordFile(oldest.id));
      this.#kept.delete(keyOf(oldest));
    }
    let needed = this.list().reduce((sum, one) => sum + one.bytes, bytes);
    for (const oldest of this.list()) {
      if (needed <= maxBytes) return;
      needed -= oldest.bytes;
      await this.#dropProof(oldest);
    }
  }

  async #dropProof(conviction: Conviction): Promise<void> {
    if (conviction.bytes === 0) return;
    this.#kept.set(keyOf(conviction), { ...conviction, bytes: 0 });
    await removeIfThere(this.#options.disk, this.#proofFile(conviction.id));
  }

  #proofFile(id: string): string {
    return join(this.#folder, `${id}.accusation`);
  }

  #recordFile(id: string): string {
    return join(this.#folder, `${id}.conviction`);
  }
}

const keyOf = ({ stakeKey, owner = '' }: Pick<Conviction, 'stakeKey' | 'owner'>): string => `${owner}/${stakeKey}`;
