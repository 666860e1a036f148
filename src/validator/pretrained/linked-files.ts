import { mkdir, open, rename, rm } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import type { CID } from 'multiformats/cid';
import type { PinnedFile } from '../../api/index.ts';
import {
  DamagedChunkError,
  type Disk,
  encodeChunkIndex,
  indexPathOf,
  isVolumeFull,
  readIfThere,
  replaceFile,
  syncFolder,
  VolumeFullError,
  WriteBehind,
} from '../../lib/disk/index.ts';
import { extentsOf, type FilePart, type KnownBase, partsOfFiles, readBaseChunk } from '../../ml/downloads/index.ts';
import type { BlockLink, ChunkStore } from '../../network/chunks/index.ts';

/** A chunk of a base, and its place in the files. */
export interface BaseChunk extends BlockLink {
  readonly cid: CID;
  readonly paths: readonly string[];
}

/** Moves the bytes of a base between its files and the chunk store. One call at a time. Methods throw the disk's errors. */
export class LinkedFiles {
  readonly base: KnownBase;
  readonly chunks: readonly BaseChunk[];
  readonly #parts = new Map<string, readonly (FilePart & { readonly chunk: BaseChunk })[]>();
  readonly #folder: string;
  readonly #store: ChunkStore;
  readonly #disk: Disk;
  readonly #memory: Uint8Array;

  constructor(base: KnownBase, folder: string, store: ChunkStore, disk: Disk) {
    this.base = base;
    this.#folder = folder;
    this.#store = store;
    this.#disk = disk;
    this.#memory = new Uint8Array(base.layout.chunkBytes);
    const all = extentsOf(base.layout);
    this.chunks = base.manifest.chunks.map((cid, index) => {
      const extents = all[index] ?? [];
      const paths = [...new Set(extents.flatMap(({ path }) => path ?? []))];
      return { cid, paths, read: (memory) => readBaseChunk(folder, extents, memory) };
    });
    for (const [path, parts] of partsOfFiles(base.layout)) {
      const known = parts.flatMap((part) => {
        const chunk = this.chunks[part.index];
        return chunk === undefined ? [] : { ...part, chunk };
      });
      this.#parts.set(path, known);
    }
  }

  chunksOf(path: string): readonly BaseChunk[] {
    return [...new Set(this.#parts.get(path)?.map(({ chunk }) => chunk))];
  }

  /** Whether the store reads a chunk from its place in these files, and so checks that place. */
  isLinked(chunk: BaseChunk): boolean {
    return this.#store.linkOf(chunk.cid) === chunk;
  }

  /** Links those of the chunks that are intact in the files. @param whole the files that exist */
  async link(chunks: readonly BaseChunk[], whole: ReadonlySet<string>, signal?: AbortSignal): Promise<void> {
    for (const chunk of chunks) {
      signal?.throwIfAborted();
      if (chunk.paths.every((path) => whole.has(path))) await this.#store.link(chunk.cid, chunk, this.#memory);
    }
  }

  /** Makes the store drop the damaged chunks of a file. */
  async recheck(path: string, signal?: AbortSignal): Promise<void> {
    for (const { cid } of this.chunksOf(path)) {
      signal?.throwIfAborted();
      await this.#store.recheck(cid, this.#memory);
    }
  }

  /** Writes a file from its chunks, durably or not at all. @throws VolumeFullError, DamagedChunkError */
  async write({ path, bytes }: PinnedFile, temporary: string, signal?: AbortSignal): Promise<void> {
    const file = join(this.#folder, path);
    try {
      await mkdir(dirname(file), { recursive: true });
      await using handle = await open(temporary, 'w', 0o600);
      const behind = new WriteBehind(handle);
      for (const part of this.#parts.get(path) ?? []) {
        signal?.throwIfAborted();
        const chunk = await this.#store.getInto(part.chunk.cid, this.#memory);
        if (chunk === undefined) throw new DamagedChunkError(`a chunk of ${path} was lost, and is fetched again`);
        await handle.writeFile(chunk.subarray(part.at, part.at + part.bytes));
        behind.wrote(part.bytes);
      }
      await behind.sync();
      await rename(temporary, file);
      for (const folder of new Set([dirname(file), this.#folder, dirname(this.#folder)]))
        await syncFolder(this.#disk, folder);
    } catch (cause) {
      await rm(temporary, { force: true });
      throw isVolumeFull(cause) ? new VolumeFullError(this.#folder, bytes, { cause }) : cause;
    }
  }

  /** Compares a file with the chunks that the store has elsewhere, and corrects it. @param onDamage is awaited before each correction */
  async repair({ path, bytes }: PinnedFile, onDamage: () => Promise<void>, signal?: AbortSignal): Promise<void> {
    await using handle = await open(join(this.#folder, path), 'r+');
    if ((await handle.stat()).size !== bytes) await handle.truncate(bytes);
    const found = Buffer.alloc(this.#memory.length);
    for (const { chunk, offset, at, bytes: length } of this.#parts.get(path) ?? []) {
      signal?.throwIfAborted();
      const right = this.isLinked(chunk) ? undefined : await this.#store.getInto(chunk.cid, this.#memory);
      if (right === undefined) continue;
      const { bytesRead } = await handle.read(found, 0, length, offset);
      if (found.subarray(0, bytesRead).equals(right.subarray(at, at + length))) continue;
      await onDamage();
      for (let done = 0; done < length; )
        done += (await handle.write(right, at + done, length - done, offset + done)).bytesWritten;
    }
    await handle.datasync();
  }

  /** Lets other threads read a file from the store's files. @returns false if they could already @throws VolumeFullError */
  async writeIndex(path: string): Promise<boolean> {
    const file = indexPathOf(join(this.#folder, path));
    const index = encodeChunkIndex({
      folder: relative(dirname(file), this.#store.folder),
      chunkBytes: this.base.layout.chunkBytes,
      parts: (this.#parts.get(path) ?? []).map(({ offset, bytes, at, chunk: { cid } }) => {
        return [offset, bytes, cid.toString(), Buffer.from(cid.multihash.digest).toString('hex'), at];
      }),
    });
    const present = await readIfThere(this.#disk, file);
    if (present !== undefined && Buffer.compare(present, index) === 0) return false;
    await replaceFile(this.#disk, file, index);
    return true;
  }

  /** Gives chunks files of their own in the store, durably. @throws VolumeFullError */
  async copyIn(chunks: readonly BaseChunk[], signal?: AbortSignal): Promise<void> {
    const linked = chunks.filter(({ cid }) => this.#store.linkOf(cid) !== undefined);
    if (linked.length === 0) return;
    await this.#store.checkSpace(linked.length * this.#memory.length);
    for (const { cid } of linked) {
      signal?.throwIfAborted();
      await this.#store.copyIn(cid, this.#memory);
    }
    await this.#store.flush();
  }

  /** Makes the store forget what is in these files. */
  async unlink(): Promise<void> {
    for (const chunk of this.chunks) if (this.isLinked(chunk)) await this.#store.delete(chunk.cid);
  }
}
