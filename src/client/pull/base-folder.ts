/** The folder that the files of a pretrained model are pulled into. Like `PulledFolder`, it gets its name when it is complete. */
import { type FileHandle, mkdir, open, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { PretrainedPin } from '../../api/index.ts';
import { realDisk, syncFolder, writeAt } from '../../lib/disk/index.ts';
import type { Extent } from '../../ml/downloads/index.ts';
import type { PulledFile } from './folder.ts';

export class BaseFolder implements AsyncDisposable {
  readonly part: string;
  readonly #files = new Map<string | undefined, FileHandle>();

  private constructor(part: string) {
    this.part = part;
  }

  /** Keeps what an interrupted pull has written. The caller has checked the paths of the pin. */
  static async open(part: string, { files }: PretrainedPin): Promise<BaseFolder> {
    const folder = new BaseFolder(part);
    try {
      for (const { path, bytes } of files) {
        await mkdir(dirname(join(part, path)), { recursive: true });
        await writeFile(join(part, path), '', { flag: 'a' });
        const file = await open(join(part, path), 'r+');
        folder.#files.set(path, file);
        if ((await file.stat()).size > bytes) await file.truncate(bytes);
      }
      return folder;
    } catch (error) {
      await folder[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** The bytes of a chunk, unchecked. What is missing is zero. */
  async read(extents: readonly Extent[]): Promise<Uint8Array> {
    const chunk = new Uint8Array(extents.reduce((sum, { bytes }) => sum + bytes, 0));
    for (const { path, offset, at, bytes } of extents) await this.#files.get(path)?.read(chunk, at, bytes, offset);
    return chunk;
  }

  async write(extents: readonly Extent[], chunk: Uint8Array): Promise<void> {
    for (const { path, offset, at, bytes } of extents) {
      const file = this.#files.get(path);
      if (file !== undefined) await writeAt(file, chunk.subarray(at, at + bytes), offset);
    }
  }

  /** Gives each file its size, since chunks of zeros were not written. */
  async flush({ files }: PretrainedPin): Promise<void> {
    for (const { path, bytes } of files) {
      await this.#files.get(path)?.truncate(bytes);
      await this.#files.get(path)?.sync();
    }
  }

  async finish({ name, content }: PulledFile, out: string): Promise<void> {
    await writeFile(join(this.part, name), content, { flush: true });
    await syncFolder(realDisk, this.part);
    await rename(this.part, out);
    await syncFolder(realDisk, dirname(out));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const file of this.#files.values()) await file.close();
  }
}
