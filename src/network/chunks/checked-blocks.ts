import { availableParallelism } from 'node:os';
import type { CID } from 'multiformats/cid';
import { type Disk, inBlocks, VolumeFullError } from '../../lib/disk/index.ts';
import type { BlockCache } from './block-cache.ts';
import type { BlockFiles } from './block-files.ts';
import { BlockChecksums } from './checksum.ts';
import { ChecksumFile } from './checksum-file.ts';
import { DAG_CBOR, isBlockCid } from './cid.ts';
import { WrongBytesError } from './errors.ts';
import { Hasher } from './hasher.ts';
import type { BlockLink, ChunkStoreEvents, ChunkStoreOptions, Loss } from './store-options.ts';

/** Manifests up to this size are stored also beyond `maxBytes` and `minFreeBytes`. */
const MAX_EXEMPT_MANIFEST_BYTES = 1024 * 1024;
const INLINE_HASH_BYTES_PER_SECOND = 16 * 1024 * 1024;

export interface Entry {
  readonly bytes: number;
  /** Its hash or its stored checksum was checked since the store was opened. */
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

interface CheckedBlocksOptions extends Pick<ChunkStoreOptions, 'maxBytes' | 'inlineHashBytesPerSecond' | 'secret'> {
  readonly disk: Disk;
  readonly dir: string;
  readonly clock: NonNullable<ChunkStoreOptions['clock']>;
  readonly files: BlockFiles;
  readonly cache: BlockCache;
  readonly onCorrupt: () => void;
}

/** Writes, reads, links and removes single blocks, in order, and counts their bytes. Only ChunkStore uses it, and states the guarantees. */
export class CheckedBlocks {
  maxBytes: number;
  usedBytes = 0;
  allocatedBytes = 0;
  linkedBytes = 0;
  reservedBytes = 0;
  readonly hasher: Hasher;
  readonly checksums: BlockChecksums;
  readonly checksumFile: ChecksumFile | undefined;
  /** By the text of the CID. A CID object needs more memory, and may keep the whole message that it came in. */
  readonly entries = new Map<string, Entry>();
  readonly writing = new Map<string, Promise<Entry>>();
  readonly removing = new Map<string, Promise<void>>();
  readonly listeners = new Set<ChunkStoreEvents>();
  readonly keptFiles = new Map<object, ReadonlySet<string>>();
  readonly #options: CheckedBlocksOptions;

  constructor(options: CheckedBlocksOptions) {
    this.#options = options;
    this.checksums = new BlockChecksums(options.secret);
    const current = (): readonly string[] => [...this.entries.values()].flatMap(({ checksum }) => checksum ?? []);
    this.checksumFile = options.secret && new ChecksumFile({ ...options, current });
    // With one core, a thread would hash no faster, and each block would be copied for it.
    const inline = availableParallelism() > 1 ? INLINE_HASH_BYTES_PER_SECOND : Number.POSITIVE_INFINITY;
    this.hasher = new Hasher(options.clock, options.inlineHashBytesPerSecond ?? inline);
    this.maxBytes = options.maxBytes ?? Number.POSITIVE_INFINITY;
  }

  async link(cid: CID, link: BlockLink, memory: Uint8Array): Promise<void> {
    const key = cid.toString();
    const before = this.entries.get(key);
    const isKept = (): boolean => before !== undefined && [...this.keptFiles.values()].some((names) => names.has(key));
    if (before?.link !== undefined || isKept()) return;
    const bytes = await link.read(memory);
    const checksum = this.checksums.of(cid, bytes);
    const isKnown = this.#isKnown(checksum, before);
    if (!isKnown && !(await this.hasher.matches(cid, bytes))) return;
    if (this.entries.get(key) !== before || this.writing.has(key) || this.removing.has(key) || isKept()) return;
    this.add(key, { bytes: bytes.byteLength, checked: true, checksum, durable: undefined, link });
    if (!isKnown && checksum !== undefined) this.checksumFile?.added(bytes.byteLength);
    const removed = before && this.#removeFile(key);
    if (before?.checked !== true) this.#emit((events) => events.onHave?.(cid));
    await removed;
  }

  async delete(cid: CID): Promise<boolean> {
    const key = cid.toString();
    for (let writing = this.writing.get(key); writing !== undefined; writing = this.writing.get(key))
      await writing.catch(() => undefined); // the writer reports its failure
    if (!this.entries.has(key)) return false;
    await this.#remove(cid, key, 'deleted');
    return true;
  }

  async checkAndWrite(cid: CID, bytes: Uint8Array, cache = true): Promise<Entry> {
    const checksum = this.checksums.of(cid, bytes);
    const answer = this.hasher.matches(cid, bytes);
    // Without a thread the write begins in this turn, so that a flush or delete that follows waits for it.
    if (answer !== true && !(await answer)) throw new WrongBytesError(cid.toString(), bytes.byteLength);
    return this.write(cid, { bytes, checksum, cache });
  }

  async write(cid: CID, block: Checked): Promise<Entry> {
    if (!isBlockCid(cid)) throw new WrongBytesError(cid.toString(), block.bytes.byteLength);
    const key = cid.toString();
    for (;;) {
      const pending = this.writing.get(key);
      if (pending !== undefined) return pending;
      const entry = this.entries.get(key);
      if (entry?.checked === true && !(block.replacesLink && entry.link)) return entry;
      const removing = this.removing.get(key);
      if (removing === undefined) break;
      await removing;
    }
    const written = this.#writeBlock(cid, key, block).finally(() => this.writing.delete(key));
    this.writing.set(key, written);
    return written;
  }

  checkQuota(size: number): void {
    if (this.usedBytes + this.reservedBytes + size > this.maxBytes)
      throw new VolumeFullError(this.#options.dir, size, {
        because: `blocks take ${this.usedBytes + this.reservedBytes} bytes of the ${this.maxBytes} that they may take`,
      });
  }

  async #writeBlock(cid: CID, key: string, { bytes, checksum, cache }: Checked): Promise<Entry> {
    const size = bytes.byteLength;
    // Nothing is deleted while the manifest of a kept version is missing, so a store that refused it would stay full.
    const mayUseReserve = cid.code === DAG_CBOR && size <= MAX_EXEMPT_MANIFEST_BYTES;
    if (!mayUseReserve) this.checkQuota(size);
    let written: { readonly durable: Promise<void> };
    this.reservedBytes += size;
    try {
      written = await this.#options.files.write(key, bytes, mayUseReserve);
    } finally {
      this.reservedBytes -= size;
    }
    const entry: Entry = { bytes: size, checked: true, checksum, durable: undefined };
    this.add(key, entry);
    if (checksum !== undefined) this.checksumFile?.added(size);
    if (cache) this.#options.cache.set(key, bytes);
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
    if (this.entries.get(key) === entry) {
      // If the file cannot be removed either, the next start checks it like all others.
      await this.#remove(cid, key, 'not durable', error).catch(() => undefined);
    }
    throw error;
  }

  /** Reads a block from the disk and checks it. A corrupt file is removed. */
  async read(
    cid: CID,
    key: string,
    { memory, mustHash = false }: { readonly memory?: Uint8Array | undefined; readonly mustHash?: boolean } = {},
  ): Promise<Uint8Array | 'corrupt' | 'gone'> {
    for (;;) {
      const entry = this.entries.get(key);
      if (entry === undefined) return 'gone';
      // Until a block is checked, its size is not known to be right. One more byte shows that its file is longer.
      const length = entry.checked ? entry.bytes : entry.bytes + 1;
      const into = memory !== undefined && length <= memory.byteLength ? memory.subarray(0, length) : undefined;
      const bytes = await (entry.link?.read(into) ?? this.#options.files.read(key, into));
      const checksum = bytes && this.checksums.of(cid, bytes);
      const isKnown = this.#isKnown(checksum, entry);
      if (bytes !== undefined && ((isKnown && !mustHash) || (await this.hasher.matches(cid, bytes)))) {
        entry.checksum = checksum;
        if (!isKnown && checksum !== undefined) this.checksumFile?.added(bytes.byteLength);
        if (!entry.checked && this.entries.get(key) === entry) {
          entry.checked = true;
          this.#emit((events) => events.onHave?.(cid));
        }
        return bytes;
      }
      const writing = this.writing.get(key);
      if (writing !== undefined) await writing.catch(() => undefined); // the file may have been replaced while it was read
      if (writing !== undefined || this.entries.get(key) !== entry) continue;
      await this.#remove(cid, key, 'corrupt');
      this.#options.onCorrupt();
      return 'corrupt';
    }
  }

  /** Whether bytes with this checksum have matched their CID before, in this process or an earlier one. */
  #isKnown(checksum: string | undefined, entry: Entry | undefined): boolean {
    return checksum !== undefined && (checksum === entry?.checksum || this.checksumFile?.claim(checksum) === true);
  }

  add(key: string, entry: Entry): void {
    const before = this.entries.get(key);
    if (before !== undefined) this.#count(before, -1);
    this.#count(entry, 1);
    this.entries.set(key, entry);
  }

  #count({ bytes, link }: Entry, sign: 1 | -1): void {
    this.usedBytes += sign * bytes;
    if (link === undefined) {
      this.allocatedBytes += sign * inBlocks(bytes);
      return;
    }
    this.linkedBytes += sign * bytes;
    // A link takes no room from other blocks.
    this.maxBytes += sign * bytes;
  }

  /** Forgets a block at once, then removes its file. Writers of the same block wait for that. */
  async #remove(cid: CID, key: string, why: Loss, error?: unknown): Promise<void> {
    const entry = this.entries.get(key);
    if (entry === undefined) return;
    this.entries.delete(key);
    this.#options.cache.delete(key);
    this.#count(entry, -1);
    const removed = entry.link === undefined ? this.#removeFile(key) : undefined;
    this.#emit((events) => (error === undefined ? events.onLost?.(cid, why) : events.onLost?.(cid, why, error)));
    await removed;
  }

  #removeFile(key: string): Promise<void> {
    const removed = this.#options.files.remove(key).finally(() => this.removing.delete(key));
    this.removing.set(
      key,
      removed.catch(() => undefined), // thrown by the caller
    );
    return removed;
  }

  #emit(call: (events: ChunkStoreEvents) => void): void {
    for (const events of this.listeners) call(events);
  }
}
