import { rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { PinnedFile, PretrainedPin } from '../../api/index.ts';
import { oneAtATime } from '../../lib/base/index.ts';
import { unlessMalformed } from '../../lib/codec/index.ts';
import { type Disk, ifMissing, indexPathOf, isVolumeFull, readIfThere, replaceFile } from '../../lib/disk/index.ts';
import {
  encodeBase,
  type KnownBase,
  layoutOfManifest,
  type WantedLayers,
  wantedChunks,
  wantedPieces,
} from '../../ml/downloads/index.ts';
import { removeConverted } from '../../ml/graph/index.ts';
import { type ChunkStore, decodeManifest, manifestCid } from '../../network/chunks/index.ts';
import { wholeFiles } from './footprint.ts';
import { type BaseChunk, LinkedFiles } from './linked-files.ts';

/** `manifest.bin` starts with the CID of the rest, which shows damage. */
const CID_BYTES = 36;

export interface HeldBaseOptions {
  /** The folder of the pin. */
  readonly root: string;
  /** The folder of its converted weights. */
  readonly cache: string;
  readonly pin: PretrainedPin;
  readonly store: ChunkStore;
  readonly disk: Disk;
}

/**
 * A base on the volume, where each byte is once. A file is either whole, and the store reads its chunks from it, or it is an index of
 * chunks in the store; see docs/adr/0076-weights-once.md.
 *
 * Guarantees: after {@link HeldBase.open}, the wanted parts of whole files were compared with the manifest. Bytes are deleted in one
 * place only when they are durable in the other. Methods throw the disk's errors.
 */
export class HeldBase {
  readonly pin: PretrainedPin;
  /** The folder for `openCheckpoint`. */
  readonly files: string;
  /** Whether {@link HeldBase.saved} has found a manifest, intact or not. */
  wasSaved = false;
  readonly #options: HeldBaseOptions;
  readonly #manifest: string;
  /** The file that is being written. Release 0.3.0 has a folder of unfinished downloads there. */
  readonly #partial: string;
  readonly #inTurn = oneAtATime();
  /** The files that exist. */
  readonly #whole = new Set<string>();
  /** Size and time of each file or index when its chunks were last checked. */
  readonly #stamps = new Map<string, string>();
  /** The state in which each file was last put in order. */
  readonly #settled = new Map<string, string>();
  #linked: LinkedFiles | undefined;
  #savedCid: string | undefined;
  #wasDamaged = false;

  constructor(options: HeldBaseOptions) {
    this.#options = options;
    this.pin = options.pin;
    this.files = join(options.root, 'files');
    this.#manifest = join(options.root, 'manifest.bin');
    this.#partial = join(options.root, 'partial');
  }

  /** The version that was opened before, also by an earlier release. Deletes what a killed process was writing. */
  saved(): Promise<KnownBase | undefined> {
    return this.#inTurn(async () => {
      await rm(this.#partial, { recursive: true, force: true });
      const file = await readIfThere(this.#options.disk, this.#manifest);
      if (file === undefined) return undefined;
      this.wasSaved = true;
      const [name, block] = [file.subarray(0, CID_BYTES), file.subarray(CID_BYTES)];
      const cid = manifestCid(block);
      if (Buffer.compare(name, cid.bytes) !== 0) return undefined;
      this.#savedCid = cid.toString();
      return unlessMalformed(() => {
        const manifest = decodeManifest(block);
        const layout = layoutOfManifest(manifest, this.pin);
        return layout && { cid, manifest, layout };
      });
    });
  }

  /** The chunks that these layers need, and that are not intact on the volume. It reads only files that are new or have changed. */
  missing(base: KnownBase, layers: WantedLayers, signal?: AbortSignal): Promise<number[]> {
    return this.#inTurn(async () => {
      const { store } = this.#options;
      const linked = await this.#look(base, signal);
      const missing: number[] = [];
      let memory: Uint8Array | undefined;
      for (const index of wantedChunks(base.layout, layers)) {
        const chunk = linked.chunks[index];
        if (chunk === undefined || store.has(chunk.cid)) continue;
        await linked.link([chunk], this.#whole, signal);
        // The store reads one byte more than a chunk has.
        memory ??= new Uint8Array(base.layout.chunkBytes + 1);
        if (!(await store.check(chunk.cid, memory))) missing.push(index);
      }
      return missing;
    });
  }

  /**
   * Makes these layers readable in {@link HeldBase.files}, repairs the files, and deletes the converted weights of other layers. Call it
   * regularly, when the base is trusted and nothing is missing.
   * @returns whether damaged weights were corrected. What was loaded from them has to be loaded again
   * @throws VolumeFullError; DamagedChunkError if a chunk was lost meanwhile
   */
  open(base: KnownBase, layers: WantedLayers, signal?: AbortSignal): Promise<boolean> {
    return this.#inTurn(async () => {
      const { store, cache } = this.#options;
      const linked = this.#linked?.base.cid.equals(base.cid) ? this.#linked : await this.#look(base, signal);
      await this.#save(base);
      const kept = new Set(wantedPieces(base.layout, layers).map(({ name }) => name));
      const others = wantedPieces(base.layout, 'all').filter(({ name }) => !kept.has(name));
      await removeConverted(
        cache,
        others.map(({ path, offset }) => ({ file: join(this.files, path), offset })),
      );
      const wanted = wantedChunks(base.layout, layers).flatMap((index) => linked.chunks[index] ?? []);
      const whole = new Set(wholeFiles(this.pin, base.layout, layers).map(({ path }) => path));
      for (const path of this.#whole) if (!whole.has(path)) await this.#shrink(linked, path, wanted, signal);
      const read = wanted.filter(({ paths }) => paths.some((path) => !whole.has(path) && !this.#whole.has(path)));
      store.keepFiles(this, new Set(read.map(({ cid }) => cid.toString())));
      // They may be in the files of another base.
      await linked.copyIn(read, signal);
      for (const file of this.pin.files) await this.#settle(linked, file, whole.has(file.path), signal);
      const wasDamaged = this.#wasDamaged;
      this.#wasDamaged = false;
      return wasDamaged;
    });
  }

  /** Call it before the folder is deleted. */
  remove(): Promise<void> {
    return this.#inTurn(() => this.#forget());
  }

  async #forget(): Promise<void> {
    await this.#linked?.unlink();
    this.#linked = undefined;
    this.#options.store.keepFiles(this, new Set());
    this.#stamps.clear();
    this.#settled.clear();
  }

  /** Brings the store up to date with the files. */
  async #look(base: KnownBase, signal?: AbortSignal): Promise<LinkedFiles> {
    const { store, disk } = this.#options;
    if (this.#linked?.base.cid.equals(base.cid) === false) await this.#forget();
    this.#linked ??= new LinkedFiles(base, this.files, store, disk);
    const stamps = await Promise.all(this.pin.files.map(async ({ path }) => [path, await this.#stamp(path)] as const));
    for (const [path, stamp] of stamps) {
      if (stamp === this.#stamps.get(path)) continue;
      if (this.#stamps.has(path)) await this.#linked.recheck(path, signal);
      await this.#linked.link(this.#linked.chunksOf(path), this.#whole, signal);
      this.#stamps.set(path, stamp);
    }
    return this.#linked;
  }

  /** Also notes whether the file is whole. */
  async #stamp(path: string): Promise<string> {
    const file = join(this.files, path);
    const whole = await stat(file).catch(ifMissing);
    if (whole === undefined) this.#whole.delete(path);
    else this.#whole.add(path);
    const stats = whole ?? (await stat(indexPathOf(file)).catch(ifMissing));
    return `${stats?.ino} ${stats?.size} ${stats?.mtimeMs}`;
  }

  async #save({ cid, manifest, layout }: KnownBase): Promise<void> {
    if (this.#savedCid === cid.toString()) return;
    await replaceFile(this.#options.disk, this.#manifest, [cid.bytes, encodeBase(layout, manifest.chunks)]);
    this.#savedCid = cid.toString();
  }

  /** Replaces a whole file by the chunks that are still kept of it, once others were given up. Without room for that, it stays. */
  async #shrink(linked: LinkedFiles, path: string, wanted: readonly BaseChunk[], signal?: AbortSignal): Promise<void> {
    const chunks = linked.chunksOf(path);
    const gone = new Set(chunks.filter(({ cid }) => !this.#options.store.has(cid)));
    if (gone.size === 0 || wanted.some((chunk) => gone.has(chunk))) return;
    try {
      await linked.writeIndex(path);
      await linked.copyIn(chunks, signal);
    } catch (error) {
      if (isVolumeFull(error)) return;
      throw error;
    }
    await rm(join(this.files, path), { force: true });
    this.#stamps.set(path, await this.#stamp(path));
  }

  async #settle(linked: LinkedFiles, file: PinnedFile, isWhole: boolean, signal?: AbortSignal): Promise<void> {
    const { store, cache } = this.#options;
    const { path } = file;
    // The scrub checks linked chunks. The rest of a file is compared after each of its rounds.
    const state = (): string => {
      const chunks = this.#whole.has(path) ? linked.chunksOf(path) : [];
      const elsewhere = chunks.filter((chunk) => !linked.isLinked(chunk) && store.has(chunk.cid)).length;
      return `${this.#stamps.get(path)} ${isWhole} ${elsewhere} ${store.scrubbed.rounds}`;
    };
    if (state() === this.#settled.get(path)) return;
    if (this.#whole.has(path)) {
      // Weights may have been converted from the damaged bytes.
      const onDamage = async (): Promise<void> => {
        if (!path.endsWith('.safetensors')) return;
        this.#wasDamaged = true;
        await rm(cache, { recursive: true, force: true });
      };
      await linked.repair(file, onDamage, signal);
    } else if (isWhole) {
      await linked.write(file, this.#partial, signal);
      this.#stamps.set(path, await this.#stamp(path));
    } else if (await linked.writeIndex(path)) {
      this.#stamps.set(path, await this.#stamp(path));
    }
    await linked.link(linked.chunksOf(path), this.#whole, signal);
    this.#settled.set(path, state());
  }
}
