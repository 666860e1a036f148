import type { CID } from 'multiformats/cid';
import { systemClock } from '../base/index.ts';
import { errorCode, inBlocks, realDisk, VolumeFullError } from '../disk/index.ts';
import { BlockCache } from './block-cache.ts';
import { BlockFiles } from './block-files.ts';
import { Checksums } from './checksum.ts';
import { type Codec, cidOf, DAG_CBOR, isBlockCid, parseBlockCid, RAW } from './cid.ts';
import { WrongBytesError } from './errors.ts';
import { Hasher } from './hasher.ts';
import { type CheckResult, Scrub, type ScrubCounts, type Verification } from './scrub.ts';
import type {
  BlockLink,
  ChunkStoreEvents,
  ChunkStoreOptions,
  Loss,
  PutNewOptions,
  PutOptions,
} from './store-options.ts';

export type { ScrubCounts, Verification } from './scrub.ts';
export type { BlockLink, ChunkStoreEvents, ChunkStoreOptions, Loss } from './store-options.ts';

/** Blocks that {@link ChunkStore.putAll} writes in parallel. */
const WRITERS = 16;
/** Manifests up to this size are stored also beyond `maxBytes` and `minFreeBytes`. */
const MAX_EXEMPT_MANIFEST_BYTES = 1024 * 1024;
const CACHE_BYTES = 16 * 1024 * 1024;
const UNSYNCED_BYTES = 64 * 1024 * 1024;
const INLINE_HASH_BYTES_PER_SECOND = 16 * 1024 * 1024;

interface Entry {
  readonly bytes: number;
  /** Its hash was checked since the store was opened. */
  checked: boolean;
  /** Of the bytes whose hash was checked, unless they are few. */
  checksum: string | undefined;
  /** Settles when the file is synced, or could not be. Undefined once it is synced. */
  durable: Promise<void> | undefined;
  /** Present if it has no file of its own. */
  readonly link?: BlockLink;
}

/** Bytes that match their CID, on their way to the disk. */
interface Checked {
  readonly bytes: Uint8Array;
  /** Made together with the hash, so that a change of the bytes before they are written is found too. */
  readonly checksum: string | undefined;
  readonly cache: boolean;
  readonly replacesLink?: boolean;
}

/**
 * Stores blocks on disk, named by their CID.
 *
 * Guarantees
 * - {@link ChunkStore.get} never returns wrong bytes: the hash is checked before a write and after the first read from the disk. Later reads
 *   are compared with those bytes by {@link Checksums}. A corrupt file is removed, and the block counts as missing.
 * - A block can be read as soon as its file was renamed to its CID, and is *durable* (survives a power cut) soon after, when the file was
 *   synced. Files are synced in groups in the background; writers wait when too many bytes are not synced. {@link ChunkStore.put},
 *   {@link ChunkStore.putAll} and {@link ChunkStore.flush} resolve when blocks are durable.
 * - Files from before the start are listed only after their hash was checked, in the background or when they are first read. A power cut may
 *   have left empty or incomplete ones, which this check removes. Later all files are scrubbed: checked repeatedly, at a low rate.
 *
 * Assumptions: one process uses the folder. Callers do not change bytes that they put or got, because they are shared.
 *
 * Caveats: a block that cannot be synced is removed and reported by `onLost`, even if it was announced before. A block that was written just
 * before the process was killed is there after the restart, but it may not be durable yet.
 */
export class ChunkStore {
  /** Maximum total size of all blocks in bytes. A write beyond that fails with VolumeFullError; blocks in the store stay when it is lowered. */
  maxBytes: number;
  readonly #dir: string;
  readonly #files: BlockFiles;
  readonly #cache: BlockCache;
  readonly #hasher: Hasher;
  readonly #checksums = new Checksums();
  /** By the text of the CID. A CID object needs more memory, and may keep the whole message that it came in. */
  readonly #entries = new Map<string, Entry>();
  readonly #writing = new Map<string, Promise<Entry>>();
  readonly #reading = new Map<string, Promise<Uint8Array | undefined>>();
  readonly #removing = new Map<string, Promise<void>>();
  readonly #listeners = new Set<ChunkStoreEvents>();
  readonly #keptFiles = new Map<object, ReadonlySet<string>>();
  readonly #closed = new AbortController();
  readonly #scrub: Scrub;
  #verification: Promise<Verification> = Promise.resolve({ checked: 0, corrupt: 0 });
  #scrubbing: Promise<void> = Promise.resolve();
  #usedBytes = 0;
  #allocatedBytes = 0;
  #linkedBytes = 0;
  #reservedBytes = 0;

  private constructor(dir: string, options: ChunkStoreOptions) {
    const clock = options.clock ?? systemClock;
    this.#dir = dir;
    this.#files = new BlockFiles(options.fs ?? realDisk, dir, {
      minFreeBytes: options.minFreeBytes ?? 0,
      maxUnsyncedBytes: options.maxUnsyncedBytes ?? UNSYNCED_BYTES,
      clock,
    });
    this.#cache = new BlockCache(options.cacheBytes ?? CACHE_BYTES);
    this.#hasher = new Hasher(clock, options.inlineHashBytesPerSecond ?? INLINE_HASH_BYTES_PER_SECOND);
    this.maxBytes = options.maxBytes ?? Number.POSITIVE_INFINITY;
    this.#scrub = new Scrub({
      clock,
      signal: this.#closed.signal,
      names: () => [...this.#entries.keys()],
      usedBytes: () => this.#usedBytes,
      sizeOf: (name) => this.#entries.get(name)?.bytes,
      check: (name, when) => this.#scrubBlock(name, when),
      bytesPerSecond: options.scrubBytesPerSecond,
      saveCursor: (name) => this.#files.saveCursor(name),
    });
  }

  /** Open the store in a folder, which is created if needed. Files that a crash left half written are removed. */
  static async open(dir: string, options: ChunkStoreOptions = {}): Promise<ChunkStore> {
    const store = new ChunkStore(dir, options);
    for (const [name, bytes] of await store.#files.load())
      store.#add(name, { bytes, checked: false, checksum: undefined, durable: undefined });
    store.#verification = store.#scrub.first(await store.#files.loadCursor());
    store.#scrubbing = store.#verification.then(() => store.#scrub.forever());
    return store;
  }

  /** Bytes of all blocks on disk. */
  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** Bytes of the store's own files, each rounded up to whole blocks of the file system. */
  get allocatedBytes(): number {
    return this.#allocatedBytes;
  }

  /** The part of {@link ChunkStore.usedBytes} that is in other files. */
  get linkedBytes(): number {
    return this.#linkedBytes;
  }

  /** Has a file for each block that is not linked, named by its CID. Readers must check the hash. */
  get folder(): string {
    return `${this.#dir}/blocks`;
  }

  /** The length of a block, by the text of its CID; 0 if it is not on disk. */
  sizeOf(name: string): number {
    return this.#entries.get(name)?.bytes ?? 0;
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
    this.#listeners.add(events);
    return () => this.#listeners.delete(events);
  }

  /** Store bytes and return their CID. By default it resolves when the block is durable. Throws VolumeFullError. */
  async put(bytes: Uint8Array, codec: Codec = RAW, options: PutNewOptions = {}): Promise<CID> {
    const { durable = true, cache = true, onHashed } = options;
    const cid = cidOf(bytes, codec);
    onHashed?.(cid);
    const entry = await this.#write(cid, { bytes, checksum: this.#checksums.of(bytes), cache });
    if (durable) await this.#untilDurable([entry]);
    return cid;
  }

  /**
   * Store bytes from a peer, if they match their CID. They must not be changed afterwards.
   * @throws WrongBytesError before a byte is written, VolumeFullError, or the disk's error
   */
  async putVerified(cid: CID, bytes: Uint8Array, options: PutOptions = {}): Promise<void> {
    const entry = await this.#checkAndWrite(cid, bytes, options.cache);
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
          written.push(await this.#checkAndWrite(next.value.cid, next.value.bytes));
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
    const [written] = await Promise.allSettled([this.#files.flush(), ...this.#writing.values()]);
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
    if (!this.#entries.has(key)) return undefined;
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
    const bytes = this.#cache.get(key) ?? (await this.#read(cid, key, { memory }));
    return bytes instanceof Uint8Array ? bytes : undefined;
  }

  /** Whether the block is in the store and its hash was checked since the start. */
  has(cid: CID): boolean {
    return this.#entries.get(cid.toString())?.checked === true;
  }

  /** Whether the block is in the store. Checks its hash now if that was not done yet. */
  async check(cid: CID): Promise<boolean> {
    return this.has(cid) || (await this.#read(cid, cid.toString())) instanceof Uint8Array;
  }

  /** Reads a block from the disk, and removes it if it is corrupt. @param memory see {@link ChunkStore.getInto} */
  async recheck(cid: CID, memory: Uint8Array): Promise<void> {
    await this.#read(cid, cid.toString(), { memory });
  }

  /**
   * Reads a block from another durable place until the store is closed, and removes the block's own file. Nothing changes if the bytes
   * there are wrong, if the block is linked already, or if {@link ChunkStore.keepFiles} names it.
   */
  async link(cid: CID, link: BlockLink, memory: Uint8Array): Promise<void> {
    const key = cid.toString();
    const before = this.#entries.get(key);
    const isKept = (): boolean => before !== undefined && [...this.#keptFiles.values()].some((names) => names.has(key));
    if (before?.link !== undefined || isKept()) return;
    const bytes = await link.read(memory);
    const checksum = this.#checksums.of(bytes);
    const isKnown = checksum !== undefined && checksum === before?.checksum;
    if (!isKnown && !(await this.#hasher.matches(cid, bytes))) return;
    if (this.#entries.get(key) !== before || this.#writing.has(key) || this.#removing.has(key) || isKept()) return;
    this.#add(key, { bytes: bytes.byteLength, checked: true, checksum, durable: undefined, link });
    const removed = before && this.#removeFile(key);
    if (before?.checked !== true) this.#emit((events) => events.onHave?.(cid));
    await removed;
  }

  linkOf(cid: CID): BlockLink | undefined {
    return this.#entries.get(cid.toString())?.link;
  }

  /** Gives a linked block a file of its own, which is durable after {@link ChunkStore.flush}. @throws VolumeFullError */
  async copyIn(cid: CID, memory: Uint8Array): Promise<void> {
    const bytes = await this.getInto(cid, memory);
    if (bytes === undefined) return;
    await this.#write(cid, { bytes, checksum: this.#checksums.of(bytes), cache: false, replacesLink: true });
  }

  /** Names the blocks that somebody reads from {@link ChunkStore.folder}, in place of the names that it gave before. */
  keepFiles(reader: object, names: ReadonlySet<string>): void {
    if (names.size === 0) this.#keptFiles.delete(reader);
    else this.#keptFiles.set(reader, names);
  }

  /** Remove a block; false when it was not in the store. `has` returns false at once, unless the block is being written. */
  async delete(cid: CID): Promise<boolean> {
    const key = cid.toString();
    for (let writing = this.#writing.get(key); writing !== undefined; writing = this.#writing.get(key))
      await writing.catch(() => undefined); // the writer reports its failure
    if (!this.#entries.has(key)) return false;
    await this.#remove(cid, key, 'deleted');
    return true;
  }

  /** CIDs of all checked blocks. {@link ChunkStore.names} is faster. */
  list(): readonly CID[] {
    return this.names().flatMap((name) => parseBlockCid(name) ?? []);
  }

  /** CIDs of all checked blocks, as text. */
  names(): readonly string[] {
    const names: string[] = [];
    for (const [name, { checked }] of this.#entries) if (checked) names.push(name);
    return names;
  }

  /** Stop the background check, wait for running writes and sync everything. */
  async close(): Promise<void> {
    this.#closed.abort();
    await this.#hasher.close();
    await Promise.allSettled([this.#verification, this.#scrubbing, ...this.#writing.values()]);
    this.#files.syncNow();
    await Promise.allSettled([...this.#entries.values()].flatMap(({ durable }) => durable ?? []));
    await Promise.allSettled(this.#removing.values());
    await this.#files.close();
    await this.#scrub.saveCursor();
    this.#listeners.clear();
    this.#cache.clear();
  }

  async #untilDurable(entries: readonly Entry[]): Promise<void> {
    const waiting = entries.flatMap(({ durable }) => durable ?? []);
    if (waiting.length > 0) this.#files.syncNow();
    await Promise.all(waiting);
  }

  async #scrubBlock(name: string, when: 'first' | 'again'): Promise<CheckResult> {
    const cid = parseBlockCid(name);
    if (cid === undefined || (when === 'first' && this.#entries.get(name)?.checked === true)) return 'skipped';
    try {
      const found = await this.#read(cid, name, { mustHash: true });
      return found instanceof Uint8Array ? 'valid' : found === 'corrupt' ? 'corrupt' : 'skipped';
    } catch (error) {
      if (errorCode(error) === undefined) throw error;
      return 'unreadable'; // the file stays; get() reports the error to its caller
    }
  }

  async #checkAndWrite(cid: CID, bytes: Uint8Array, cache = true): Promise<Entry> {
    const checksum = this.#checksums.of(bytes);
    const answer = this.#hasher.matches(cid, bytes);
    // Without a thread the write begins in this turn, so that a flush or delete that follows waits for it.
    if (answer !== true && !(await answer)) throw new WrongBytesError(cid.toString(), bytes.byteLength);
    return this.#write(cid, { bytes, checksum, cache });
  }

  async #write(cid: CID, block: Checked): Promise<Entry> {
    if (!isBlockCid(cid)) throw new WrongBytesError(cid.toString(), block.bytes.byteLength);
    const key = cid.toString();
    for (;;) {
      const pending = this.#writing.get(key);
      if (pending !== undefined) return pending;
      const entry = this.#entries.get(key);
      if (entry?.checked === true && !(block.replacesLink && entry.link)) return entry;
      const removing = this.#removing.get(key);
      if (removing === undefined) break;
      await removing;
    }
    const written = this.#writeBlock(cid, key, block).finally(() => this.#writing.delete(key));
    this.#writing.set(key, written);
    return written;
  }

  /**
   * Check that there is room for this many bytes before they are requested from peers. It reserves nothing.
   * @throws VolumeFullError, or the disk's error
   */
  async checkSpace(bytes: number): Promise<void> {
    if (bytes === 0) return; // even when other files use what should stay free
    this.#checkQuota(bytes);
    await this.#files.checkSpace(bytes);
  }

  /** Bytes of blocks that can still be stored, under `maxBytes` and the free space of the volume. */
  async freeBytes(): Promise<number> {
    const ofQuota = this.maxBytes - this.#usedBytes - this.#reservedBytes;
    return Math.max(0, Math.min(ofQuota, await this.#files.free()));
  }

  #checkQuota(size: number): void {
    if (this.#usedBytes + this.#reservedBytes + size > this.maxBytes)
      throw new VolumeFullError(this.#dir, size, {
        because: `blocks take ${this.#usedBytes + this.#reservedBytes} bytes of the ${this.maxBytes} that they may take`,
      });
  }

  async #writeBlock(cid: CID, key: string, { bytes, checksum, cache }: Checked): Promise<Entry> {
    const size = bytes.byteLength;
    // Nothing is deleted while the manifest of a kept version is missing, so a store that refused it would stay full.
    const mayUseReserve = cid.code === DAG_CBOR && size <= MAX_EXEMPT_MANIFEST_BYTES;
    if (!mayUseReserve) this.#checkQuota(size);
    let written: { readonly durable: Promise<void> };
    this.#reservedBytes += size;
    try {
      written = await this.#files.write(key, bytes, mayUseReserve);
    } finally {
      this.#reservedBytes -= size;
    }
    const entry: Entry = { bytes: size, checked: true, checksum, durable: undefined };
    this.#add(key, entry);
    if (cache) this.#cache.set(key, bytes);
    entry.durable = written.durable.then(
      () => {
        entry.durable = undefined;
      },
      (error: unknown) => this.#notDurable(cid, key, entry, error),
    );
    entry.durable.catch(() => undefined); // onLost and flush report it too
    this.#emit((events) => events.onHave?.(cid));
    return entry;
  }

  async #notDurable(cid: CID, key: string, entry: Entry, error: unknown): Promise<never> {
    if (this.#entries.get(key) === entry) {
      // If the file cannot be removed either, the next start checks it like all others.
      await this.#remove(cid, key, 'not durable', error).catch(() => undefined);
    }
    throw error;
  }

  async #readAndCache(cid: CID, key: string): Promise<Uint8Array | undefined> {
    const bytes = await this.#read(cid, key);
    if (!(bytes instanceof Uint8Array)) return undefined;
    if (this.#entries.has(key)) this.#cache.set(key, bytes);
    return bytes;
  }

  /** Reads a block from the disk and checks it. A corrupt file is removed. */
  async #read(
    cid: CID,
    key: string,
    { memory, mustHash = false }: { readonly memory?: Uint8Array; readonly mustHash?: boolean } = {},
  ): Promise<Uint8Array | 'corrupt' | 'gone'> {
    for (;;) {
      const entry = this.#entries.get(key);
      if (entry === undefined) return 'gone';
      // Until the hash is checked, the whole file has to be read: its size is not known to be right.
      const fits = entry.checked && memory !== undefined && entry.bytes <= memory.byteLength;
      const into = fits ? memory.subarray(0, entry.bytes) : undefined;
      const bytes = await (entry.link?.read(into) ?? this.#files.read(key, into));
      const checksum = bytes && this.#checksums.of(bytes);
      const isKnown = !mustHash && checksum !== undefined && checksum === entry.checksum;
      if (bytes !== undefined && (isKnown || (await this.#hasher.matches(cid, bytes)))) {
        entry.checksum = checksum;
        if (!entry.checked && this.#entries.get(key) === entry) {
          entry.checked = true;
          this.#emit((events) => events.onHave?.(cid));
        }
        return bytes;
      }
      const writing = this.#writing.get(key);
      if (writing !== undefined) await writing.catch(() => undefined); // the file may have been replaced while it was read
      if (writing !== undefined || this.#entries.get(key) !== entry) continue;
      await this.#remove(cid, key, 'corrupt');
      this.#scrub.alarm();
      return 'corrupt';
    }
  }

  #add(key: string, entry: Entry): void {
    const before = this.#entries.get(key);
    if (before !== undefined) this.#count(before, -1);
    this.#count(entry, 1);
    this.#entries.set(key, entry);
  }

  #count({ bytes, link }: Entry, sign: 1 | -1): void {
    this.#usedBytes += sign * bytes;
    if (link === undefined) {
      this.#allocatedBytes += sign * inBlocks(bytes);
      return;
    }
    this.#linkedBytes += sign * bytes;
    // A link takes no room from other blocks.
    this.maxBytes += sign * bytes;
  }

  /** Forgets a block at once, then removes its file. Writers of the same block wait for that. */
  async #remove(cid: CID, key: string, why: Loss, error?: unknown): Promise<void> {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.#entries.delete(key);
    this.#cache.delete(key);
    this.#count(entry, -1);
    const removed = entry.link === undefined ? this.#removeFile(key) : undefined;
    this.#emit((events) => (error === undefined ? events.onLost?.(cid, why) : events.onLost?.(cid, why, error)));
    await removed;
  }

  #removeFile(key: string): Promise<void> {
    const removed = this.#files.remove(key).finally(() => this.#removing.delete(key));
    this.#removing.set(
      key,
      removed.catch(() => undefined), // thrown by the caller
    );
    return removed;
  }

  #emit(call: (events: ChunkStoreEvents) => void): void {
    for (const events of this.#listeners) call(events);
  }
}
