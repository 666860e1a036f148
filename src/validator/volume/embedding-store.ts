import { createHash } from 'node:crypto';
import path from 'node:path';
import type { CID } from 'multiformats/cid';
import { z } from 'zod';
import { oneAtATime } from '../../lib/base/index.ts';
import { decodeChecked, encode, unlessMalformed } from '../../lib/codec/index.ts';
import { type Disk, namesIn, readIfThere, removeIfThere, replaceFile } from '../../lib/disk/index.ts';
import type { EmbeddingPart } from '../../ml/learning/index.ts';
import { type ChunkStore, cidOf, parseBlockCid } from '../../network/chunks/index.ts';

const keys = z.array(z.string().regex(/^[0-9a-f]{64}$/)).readonly();
const partKeys = z.object({ shared: keys, own: keys }).readonly();
/** The keys of the parts that a model uses. */
export type PartKeys = z.output<typeof partKeys>;

const LIST_LIMIT = { what: 'a list of embeddings', maxBytes: 64 * 1024 * 1024 };
const DIGEST_BYTES = 32;

const sha256Of = (content: Uint8Array | string): Buffer => createHash('sha256').update(content).digest();

/** Names the embeddings of a shared data set, in requests and in the DHT. */
export const setOf = (shared: readonly string[]): string => sha256Of(shared.join()).toString('hex');

/**
 * The embeddings on a validator's volume. Its folder has:
 * - `<uid>.model`: the keys that a model uses;
 * - `<key>.shared`: the CID of a part of shared data, which is a block in the chunk store;
 * - `<key>.own`: the SHA-256 and the bytes of a part of own rows. They are never in the chunk store, which serves every block it has.
 */
export class EmbeddingStore {
  readonly #folder: string;
  readonly #disk: Disk;
  readonly #chunks: Pick<ChunkStore, 'put' | 'get' | 'check' | 'checkSpace'>;
  readonly #models = new Map<string, PartKeys & { readonly set: string }>();
  readonly #blocks = new Map<string, CID>();
  /** Files are changed one after another, so that none is deleted while another model begins to use it. */
  readonly #inTurn = oneAtATime();

  private constructor(folder: string, disk: Disk, chunks: ChunkStore) {
    this.#folder = folder;
    this.#disk = disk;
    this.#chunks = chunks;
  }

  /** Damaged files are ignored: their embeddings are computed again. */
  static async open(folder: string, disk: Disk, chunks: ChunkStore): Promise<EmbeddingStore> {
    const store = new EmbeddingStore(folder, disk, chunks);
    for (const file of await namesIn(disk, folder)) {
      const { name, ext } = path.parse(file);
      if (ext !== '.shared' && ext !== '.model') continue;
      const bytes = await disk.readFile(path.join(folder, file));
      if (ext === '.shared') {
        const cid = parseBlockCid(Buffer.from(bytes).toString());
        if (cid !== undefined) store.#blocks.set(name, cid);
        continue;
      }
      const used = unlessMalformed(() => decodeChecked(bytes, partKeys, LIST_LIMIT));
      if (used !== undefined) store.#remember(name, used);
    }
    return store;
  }

  /** The blocks that must not be deleted. */
  inUse(): readonly string[] {
    return [...this.#blocks.values()].map(String);
  }

  /** The shared data sets of which a part is here. */
  sets(): readonly string[] {
    return [...this.#models.values()].flatMap(({ set, shared }) =>
      shared.some((key) => this.#blocks.has(key)) ? set : [],
    );
  }

  /** The CID of each part of a shared data set, or null if it is not here. Empty if no model uses that set. */
  blocksOf(set: string): readonly (CID | null)[] {
    const { shared = [] } = [...this.#models.values()].find((model) => model.set === set) ?? {};
    return shared.map((key) => this.#blocks.get(key) ?? null);
  }

  /** Records the parts of a model, and deletes those that it has used before. @throws VolumeFullError */
  use(uid: string, used: PartKeys): Promise<void> {
    return this.#inTurn(async () => {
      this.#remember(uid, used);
      await this.#sweep();
      await replaceFile(this.#disk, this.#file(uid, 'model'), encode(used));
    });
  }

  /** Deletes what only other models use. */
  keepOnly(uids: ReadonlySet<string>): Promise<void> {
    return this.#inTurn(async () => {
      for (const uid of this.#models.keys()) if (!uids.has(uid)) this.#models.delete(uid);
      await this.#sweep();
    });
  }

  /** The parts that were never written. Damage is found only when a part is read. */
  async unwritten(parts: readonly EmbeddingPart[]): Promise<readonly EmbeddingPart[]> {
    const files = new Set(await namesIn(this.#disk, this.#folder));
    return parts.filter(({ key }) => !this.#blocks.has(key) && !files.has(`${key}.own`));
  }

  async hasShared(key: string): Promise<boolean> {
    const cid = this.#blocks.get(key);
    return cid !== undefined && this.#chunks.check(cid);
  }

  /** Undefined if the part is missing or damaged. */
  async read(key: string): Promise<Uint8Array | undefined> {
    const cid = this.#blocks.get(key);
    if (cid !== undefined) return this.#chunks.get(cid);
    const file = await readIfThere(this.#disk, this.#file(key, 'own'));
    const bytes = file?.subarray(DIGEST_BYTES);
    return file && bytes && sha256Of(bytes).equals(file.subarray(0, DIGEST_BYTES)) ? bytes : undefined;
  }

  /** @throws VolumeFullError */
  writeShared(key: string, bytes: Uint8Array): Promise<void> {
    return this.#inTurn(async () => {
      const cid = cidOf(bytes);
      // The block is protected before it exists.
      this.#blocks.set(key, cid);
      try {
        await this.#chunks.put(bytes);
        await replaceFile(this.#disk, this.#file(key, 'shared'), Buffer.from(cid.toString()));
      } catch (error) {
        this.#blocks.delete(key);
        throw error;
      }
    });
  }

  /** @throws VolumeFullError */
  writeOwn(key: string, bytes: Uint8Array): Promise<void> {
    return this.#inTurn(async () => {
      // Like chunks, it leaves space for checkpoints.
      await this.#chunks.checkSpace(bytes.length);
      await replaceFile(this.#disk, this.#file(key, 'own'), [sha256Of(bytes), bytes]);
    });
  }

  /** Resolves when all changes so far have ended. */
  async close(): Promise<void> {
    await this.#inTurn(async () => undefined);
  }

  #remember(uid: string, used: PartKeys): void {
    this.#models.set(uid, { ...used, set: setOf(used.shared) });
  }

  /** Deletes the files that no model uses. Their blocks are deleted with all others that are not in use. */
  async #sweep(): Promise<void> {
    const used = new Set(
      [...this.#models].flatMap(([uid, { shared, own }]) => [
        this.#file(uid, 'model'),
        ...shared.map((key) => this.#file(key, 'shared')),
        ...own.map((key) => this.#file(key, 'own')),
      ]),
    );
    for (const key of this.#blocks.keys()) if (!used.has(this.#file(key, 'shared'))) this.#blocks.delete(key);
    for (const name of await namesIn(this.#disk, this.#folder)) {
      const file = path.join(this.#folder, name);
      if (!used.has(file)) await removeIfThere(this.#disk, file);
    }
  }

  #file(name: string, kind: 'model' | 'shared' | 'own'): string {
    return path.join(this.#folder, `${path.basename(name)}.${kind}`);
  }
}
