import { constants, type Stats } from 'node:fs';
import { type FileHandle, mkdir, open, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { PretrainedPin } from '../../api/index.ts';
import { decodeManifest, manifestCid } from '../../chunks/index.ts';
import { unlessMalformed } from '../../codec/index.ts';
import { type Disk, ifMissing, readIfThere, replaceFile, WriteBehind } from '../../disk/index.ts';
import {
  type Extent,
  encodeBase,
  type KnownBase,
  layoutOfFiles,
  layoutOfManifest,
  readBaseChunk,
} from '../../downloads/index.ts';
import { matchesPin } from '../../pretrained/index.ts';

/**
 * The files of one pin on the volume. `manifest.bin` is written when they are first complete, so that they can be checked and repaired
 * chunk by chunk later. Methods throw the disk's errors.
 */
export class BaseFolder {
  readonly pin: PretrainedPin;
  readonly files: string;
  /** Unfinished downloads. */
  readonly partial: string;
  readonly #manifest: string;
  readonly #disk: Disk;

  constructor(root: string, pin: PretrainedPin, disk: Disk) {
    this.pin = pin;
    this.files = join(root, 'files');
    this.partial = join(root, 'partial');
    this.#manifest = join(root, 'manifest.bin');
    this.#disk = disk;
  }

  /** The version that was saved. The files may have been damaged since. */
  async saved(): Promise<KnownBase | undefined> {
    const file = await readIfThere(this.#disk, this.#manifest);
    if (file === undefined) return undefined;
    const [name, block] = [file.subarray(0, CID_BYTES), file.subarray(CID_BYTES)];
    const cid = manifestCid(block);
    if (Buffer.compare(name, cid.bytes) !== 0) return undefined;
    return unlessMalformed(() => {
      const manifest = decodeManifest(block);
      const layout = layoutOfManifest(manifest, this.pin);
      return layout && { cid, manifest, layout };
    });
  }

  /** Marks the files as complete. */
  async save({ cid, manifest, layout }: KnownBase): Promise<void> {
    await this.dropPartial();
    await replaceFile(this.#disk, this.#manifest, [cid.bytes, encodeBase(layout, manifest.chunks)]);
  }

  /** Reads all files, and compares them with the pin. */
  async isIntact(signal: AbortSignal): Promise<boolean> {
    for (const file of this.pin.files) if (!(await matchesPin(join(this.files, file.path), file, signal))) return false;
    return true;
  }

  /** Whether a manifest is the one that these files give, provided that its chunks hold them. @throws PretrainedError */
  async isDescribedBy({ cid, manifest }: KnownBase): Promise<boolean> {
    const layout = await layoutOfFiles(this.files, this.pin);
    return layout.bytes === manifest.bytes && manifestCid(encodeBase(layout, manifest.chunks)).equals(cid);
  }

  /** Changes when a file is written or deleted. */
  async stamp(): Promise<string> {
    return (await this.#stats(this.files)).map((one) => `${one?.size} ${one?.mtimeMs}`).join();
  }

  dropPartial(): Promise<void> {
    return rm(this.partial, { recursive: true, force: true });
  }

  /**
   * The bytes of a chunk, unchecked. What the files lack is zeros.
   * @param memory has room for a chunk, and is overwritten. New memory for each of many chunks makes V8 collect its whole heap often
   */
  read(extents: readonly Extent[], memory?: Uint8Array): Promise<Uint8Array> {
    return readBaseChunk(this.files, extents, memory);
  }

  /** Gives all files their size, and opens them to write chunks into them. Disposing syncs them. */
  async openToWrite(): Promise<ChunkWriter> {
    await using opened = new AsyncDisposableStack();
    const targets = new Map<string, { readonly handle: FileHandle; readonly behind: WriteBehind }>();
    for (const { path, bytes } of this.pin.files) {
      const file = join(this.files, path);
      await mkdir(dirname(file), { recursive: true });
      const handle = opened.use(await open(file, constants.O_RDWR | constants.O_CREAT, 0o600));
      const behind = new WriteBehind(handle);
      opened.defer(() => behind.sync());
      await handle.truncate(bytes);
      targets.set(path, { handle, behind });
    }
    const kept = opened.move();
    return {
      async write(extents, chunk) {
        if (chunk.length !== extents.reduce((sum, { bytes }) => sum + bytes, 0)) return false;
        for (const { path, offset, at, bytes } of extents) {
          const target = path === undefined ? undefined : targets.get(path);
          if (target === undefined && chunk.subarray(at, at + bytes).some((byte) => byte !== 0)) return false;
          for (let done = 0; target !== undefined && done < bytes; )
            done += (await target.handle.write(chunk, at + done, bytes - done, offset + done)).bytesWritten;
          target?.behind.wrote(bytes);
        }
        return true;
      },
      [Symbol.asyncDispose]: () => kept.disposeAsync(),
    };
  }

  #stats(folder: string): Promise<readonly (Stats | undefined)[]> {
    return Promise.all(this.pin.files.map(({ path }) => stat(join(folder, path)).catch(ifMissing)));
  }
}

export interface ChunkWriter extends AsyncDisposable {
  /** @returns false if the chunk has another length, or padding that is not zeros */
  write(extents: readonly Extent[], chunk: Uint8Array): Promise<boolean>;
}

/** `manifest.bin` starts with the CID of the rest, which shows damage. */
const CID_BYTES = 36;
