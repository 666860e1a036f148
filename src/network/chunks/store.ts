import type { CID } from 'multiformats/cid';
import { systemClock } from '../../lib/base/index.ts';
import { errorCode, realDisk } from '../../lib/disk/index.ts';
import { BlockCache } from './block-cache.ts';
import { BlockFiles } from './block-files.ts';
import { CheckedBlocks, type Entry } from './checked-blocks.ts';
import { type Codec, cidOf, parseBlockCid, RAW } from './cid.ts';
import { type CheckResult, Scrub, type ScrubCounts, type Verification } from './scrub.ts';
import type { BlockLink, ChunkStoreEvents, ChunkStoreOptions, PutNewOptions, PutOptions } from './store-options.ts';

export type { ScrubCounts, Verification } from './scrub.ts';
export type { BlockLink, ChunkStoreEvents, ChunkStoreOptions, Loss } from './store-options.ts';

/** Blocks that {@link ChunkStore.putAll} writes in parallel. */
const WRITERS = 16;
const CACHE_BYTES = 16 * 1024 * 1024;
const UNSYNCED_BYTES = 64 * 1024 * 1024;

/**
 * Stores blocks on disk, named by their CID.
 *
 * Guarantees
 * - {@link ChunkStore.get} never returns wrong bytes: the hash is checked before a write. Reads are compared with those bytes by
 *   a checksum, or hashed if there is none. A corrupt file is removed, and the block counts as missing.
 * - A block can be read as soon as its file was renamed to its CID, and is *durable* (survives a power cut) soon after, when the file was
 *   synced. Files are synced in groups in the background; writers wait when too many bytes are not synced. {@link ChunkStore.put},
 *   {@link ChunkStore.putAll} and {@link ChunkStore.flush} resolve when blocks are durable.
 * - Files from before the start are listed only after they were checked in this way, in the background or when they are first read. A power cut may
 *   have left empty or incomplete ones, which this check removes. Later all files are scrubbed: checked repeatedly, at a low rate.
 *
 * Assumptions: one process uses the folder. Callers do not change bytes that they put or got, because they are shared.
 *
 * Caveats: a block that cannot be synced is removed and reported by `onLost`, even if it was announced before. A block that was written just
 * before the process was killed is there after the restart, but it may not be durable yet.
 */
export class ChunkStore {
  readonly #dir: string;
  readonly #files: BlockFiles;
  readonly #cache: BlockCache;
  readonly #blocks: CheckedBlocks;
  readonly #reading = new Map<string, Promise<Uint8Array | undefined>>();
  readonly #closed = new AbortController();
  readonly #scrub: Scrub;
  #verification: Promise<Verification> = Promise.resolve({ checked: 0, corrupt: 0 });
  #scrubbing: Promise<void> = Promise.resolve();

  private constructor(dir: string, options: ChunkStoreOptions) {
    const clock = options.clock ?? systemClock;
    const disk = options.fs ?? realDisk;
    this.#dir = dir;
    this.#files = new BlockFiles(disk, dir, {
      minFreeBytes: options.minFreeBytes ?? 0,
      maxUnsyncedBytes: options.maxUnsyncedBytes ?? UNSYNCED_BYTES,
      clock,
    });
    this.#cache = new BlockCache(options.cacheBytes ?? CACHE_BYTES);
    this.#blocks = new CheckedBlocks({
      ...options,
      disk,
      dir,
      clock,
      files: this.#files,
      cache: this.#cache,
      onCorrupt: () => this.#scrub.alarm(),
    });
    this.#scrub = new Scrub({
      clock,
      signal: this.#closed.signal,
      names: () => [...this.#blocks.entries.keys()],
      usedBytes: () => this.#blocks.usedBytes,
      sizeOf: (name) => this.#blocks.entries.get(name)?.bytes,
      check: (...block) => this.#scrubBlock(...block),
      bytesPerSecond: options.scrubBytesPerSecond,
      saveCursor: (name) => this.#files.saveCursor(name),
    });
  }

  /** Open the store in a folder, which is created if needed. Files that a crash left half written are removed. */
  static async open(dir: string, options: ChunkStoreOptions = {}): Promise<ChunkStore> {
    const store = new ChunkStore(dir, options);
    for (const [name, bytes] of await store.#files.load())
      store.#blocks.add(name, { bytes, checked: false, checksum: undefined, durable: undefined });
    await store.#blocks.checksumFile?.load();
    store.#verification = store.#scrub.first(await store.#files.loadCursor());
    store.#scrubbing = store.#verification.then(() => store.#scrub.forever());
    return store;
  }

  /** Maximum total size of all blocks in bytes. A write beyond that fails with VolumeFullError; blocks in the store stay when it is lowered. */
  get maxBytes(): number {
    return this.#blocks.maxBytes;
  }

  set maxBytes(bytes: number) {
    this.#blocks.maxBytes = bytes;
  }

  /** Bytes of all blocks on disk. */
  get usedBytes(): number {
    return this.#blocks.usedBytes;
  }

  /** Bytes of the store's own files, each rounded up to whole blocks of the file system. */
  get allocatedBytes(): number {
    return this.#blocks.allocatedBytes;
  }

  /** The part of {@link ChunkStore.usedBytes} that is in other files. */
  get linkedBytes(): number {
    return this.#blocks.linkedBytes;
  }

  /** Has a file for each block that is not linked, named by its CID. Readers must check the hash. */
  get folder(): string {
    return `${this.#dir}/blocks`;
  }

  /** The length of a block, by the text of its CID; 0 if it is not on disk. */
  sizeOf(name: string): number {
    return this.#blocks.entries.get(name)?.bytes ?? 0;
  }

  /** Settles when every file from before the start was checked, or the store was closed. */
  get verified(): Promise<Verification> {
    return this.#verification;
  }

  /** Results of the background check so far. */
  get scrubbed(): ScrubCounts {
    return this.#scrub.counts;
  }

  /** Returns a function that removes the listener. */
  listen(events: ChunkStoreEvents): () => void {
    this.#blocks.listeners.add(events);
    return () => this.#blocks.listeners.delete(events);
  }

  /** Store bytes and return their CID. By default it resolves when the block is durable. Throws VolumeFullError. */
  async put(bytes: Uint8Array, codec: Codec = RAW, options: PutNewOptions = {}): Promise<CID> {
    const { durable = true, cache = true, onHashed } = options;
    const cid = cidOf(bytes, codec);
    onHashed?.(cid);
    const entry = await this.#blocks.write(cid, { bytes, checksum: this.#blocks.checksums.of(cid, bytes), cache });
    if (durable) await this.#untilDurable([entry]);
    return cid;
  }

  /**
   * Store bytes from a peer, if they match their CID. They must not be changed afterwards.
   * @throws WrongBytesError before a byte is written, VolumeFullError, or the disk's error
   */
  async putVerified(cid: CID, bytes: Uint8Array, options: PutOptions = {}): Promise<void> {
    const entry = await this.#blocks.checkAndWrite(cid, bytes, options.cache);
    if (options.durable !== false) await this.#untilDurable([entry]);
  }

  /** Store many blocks. This is much faster than one by one, because files are synced together. Throws as `putVerified`. */
  async putAll(blocks: Iterable<{ readonly cid: CID; readonly bytes: Uint8Array }>): Promise<void> {
    const rest = blocks[Symbol.iterator]();
    const written: Entry[] = [];
    let failed = false;
    const worker = async (): Promise<void> => {
      try {
        for (let next = rest.next(); next.done !== true && !failed; next = rest.next()) {
          written.push(await this.#blocks.checkAndWrite(next.value.cid, next.value.bytes));
        }
      } catch (error) {
        failed = true;
        throw error;
      }
    };
    await Promise.all(Array.from({ length: WRITERS }, worker));
    await this.#untilDurable(written);
  }

  /**
   * Resolves when every block in the store is durable.
   * @throws VolumeFullError or the disk's error when a block could not be synced since the last flush; `onLost` names it
   */
  async flush(): Promise<void> {
    const [written] = await Promise.allSettled([this.#files.flush(), ...this.#blocks.writing.values()]);
    if (written.status === 'rejected') throw written.reason;
    await this.#files.flush(); // files that were being written; their writers report failures
  }

  /** The bytes of a block; `undefined` when it is not in the store or was corrupt. They must not be changed. */
  async get(cid: CID): Promise<Uint8Array | undefined> {
    const key = cid.toString();
    const cached = this.#cache.get(key);
    if (cached !== undefined) return cached;
    const pending = this.#reading.get(key);
    if (pending !== undefined) return pending;
    if (!this.#blocks.entries.has(key)) return undefined;
    const reading = this.#readAndCache(cid, key).finally(() => this.#reading.delete(key));
    this.#reading.set(key, reading);
    return reading;
  }

  /**
   * Like {@link ChunkStore.get}, for one of many blocks that are needed once: it makes no garbage and does not fill the cache.
   * @param memory is used for the bytes if they are read from the disk and fit into it
   */
  async getInto(cid: CID, memory: Uint8Array): Promise<Uint8Array | undefined> {
    const key = cid.toString();
    const bytes = this.#cache.get(key) ?? (await this.#blocks.read(cid, key, { memory }));
    return bytes instanceof Uint8Array ? bytes : undefined;
  }

  /** Whether the block is in the store and was checked since the start. */
  has(cid: CID): boolean {
    return this.#blocks.entries.get(cid.toString())?.checked === true;
  }

  /** Whether the block is in the store. Checks it now if that was not done yet. @param memory see {@link ChunkStore.getInto} */
  async check(cid: CID, memory?: Uint8Array): Promise<boolean> {
    return this.has(cid) || (await this.#blocks.read(cid, cid.toString(), { memory })) instanceof Uint8Array;
  }

  /** Reads a block from the disk, and removes it if it is corrupt. @param memory see {@link ChunkStore.getInto} */
  async recheck(cid: CID, memory: Uint8Array): Promise<void> {
    await this.#blocks.read(cid, cid.toString(), { memory });
  }

  /**
   * Reads a block from another durable place until the store is closed, and removes the block's own file. Nothing changes if the bytes
   * there are wrong, if the block is linked already, or if {@link ChunkStore.keepFiles} names it.
   */
  link(cid: CID, link: BlockLink, memory: Uint8Array): Promise<void> {
    return this.#blocks.link(cid, link, memory);
  }

  linkOf(cid: CID): BlockLink | undefined {
    return this.#blocks.entries.get(cid.toString())?.link;
  }

  /** Gives a linked block a file of its own, which is durable after {@link ChunkStore.flush}. @throws VolumeFullError */
  async copyIn(cid: CID, memory: Uint8Array): Promise<void> {
    const bytes = await this.getInto(cid, memory);
    if (bytes === undefined) return;
    await this.#blocks.write(cid, {
      bytes,
      checksum: this.#blocks.checksums.of(cid, bytes),
      cache: false,
      replacesLink: true,
    });
  }

  /** Names the blocks that somebody reads from {@link ChunkStore.folder}, in place of the names that it gave before. */
  keepFiles(reader: object, names: ReadonlySet<string>): void {
    if (names.size === 0) this.#blocks.keptFiles.delete(reader);
    else this.#blocks.keptFiles.set(reader, names);
  }

  /** Remove a block; false when it was not in the store. `has` returns false at once, unless the block is being written. */
  delete(cid: CID): Promise<boolean> {
    return this.#blocks.delete(cid);
  }

  /** CIDs of all checked blocks. {@link ChunkStore.names} is faster. */
  list(): readonly CID[] {
    return this.names().flatMap((name) => parseBlockCid(name) ?? []);
  }

  /** CIDs of all checked blocks, as text. */
  names(): readonly string[] {
    const names: string[] = [];
    for (const [name, { checked }] of this.#blocks.entries) if (checked) names.push(name);
    return names;
  }

  /** Stop the background check, wait for running writes and sync everything. */
  async close(): Promise<void> {
    this.#closed.abort();
    await this.#blocks.hasher.close();
    await Promise.allSettled([this.#verification, this.#scrubbing, ...this.#blocks.writing.values()]);
    this.#files.syncNow();
    await Promise.allSettled([...this.#blocks.entries.values()].flatMap(({ durable }) => durable ?? []));
    await Promise.allSettled(this.#blocks.removing.values());
    await this.#files.close();
    await this.#blocks.checksumFile?.save();
    await this.#scrub.saveCursor();
    this.#blocks.listeners.clear();
    this.#cache.clear();
  }

  async #untilDurable(entries: readonly Entry[]): Promise<void> {
    const waiting = entries.flatMap(({ durable }) => durable ?? []);
    if (waiting.length > 0) this.#files.syncNow();
    await Promise.all(waiting);
  }

  async #scrubBlock(name: string, when: 'first' | 'again', memory?: Uint8Array): Promise<CheckResult> {
    const cid = parseBlockCid(name);
    if (cid === undefined || (when === 'first' && this.#blocks.entries.get(name)?.checked === true)) return 'skipped';
    try {
      const found = await this.#blocks.read(cid, name, { memory, mustHash: when === 'again' });
      return found instanceof Uint8Array ? 'valid' : found === 'corrupt' ? 'corrupt' : 'skipped';
    } catch (error) {
      if (errorCode(error) === undefined) throw error;
      return 'unreadable'; // the file stays; get() reports the error to its caller
    }
  }

  /**
   * Check that there is room for this many bytes before they are requested from peers. It reserves nothing.
   * @throws VolumeFullError, or the disk's error
   */
  async checkSpace(bytes: number): Promise<void> {
    if (bytes === 0) return; // even when other files use what should stay free
    this.#blocks.checkQuota(bytes);
    await this.#files.checkSpace(bytes);
  }

  /** Bytes of blocks that can still be stored, under `maxBytes` and the free space of the volume. */
  async freeBytes(): Promise<number> {
    const ofQuota = this.maxBytes - this.#blocks.usedBytes - this.#blocks.reservedBytes;
    return Math.max(0, Math.min(ofQuota, await this.#files.free()));
  }

  async #readAndCache(cid: CID, key: string): Promise<Uint8Array | undefined> {
    const bytes = await this.#blocks.read(cid, key);
    if (!(bytes instanceof Uint8Array)) return undefined;
    if (this.#blocks.entries.has(key)) this.#cache.set(key, bytes);
    return bytes;
  }
}
