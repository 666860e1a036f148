import { rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { z } from 'zod';
import { VLLM_FILES } from '../../../api/index.ts';
import { type Disk, namesIn, readIfThere, removeIfThere, replaceFile, streamFile } from '../../../lib/disk/index.ts';
import type { BaseModel } from '../../learning/index.ts';
import { Launch, Supervised } from './launch.ts';

type Content = AsyncIterable<Uint8Array> | readonly Uint8Array[];

/** The files that a validator shares with its sidecar. Calls throw the errors of the disk. */
export class SharedFolder {
  readonly #root: string;
  readonly #disk: Disk;

  constructor(root: string, disk: Disk) {
    this.#root = root;
    this.#disk = disk;
  }

  get socket(): string {
    return join(this.#root, VLLM_FILES.socket);
  }

  launch(): Promise<Launch | undefined> {
    return this.#read(VLLM_FILES.launch, Launch);
  }

  supervised(): Promise<Supervised | undefined> {
    return this.#read(VLLM_FILES.status, Supervised);
  }

  /** Without a launch, vLLM stops. */
  setLaunch(launch: Launch | undefined): Promise<void> {
    const file = join(this.#root, VLLM_FILES.launch);
    return launch
      ? replaceFile(this.#disk, file, Buffer.from(JSON.stringify(launch)))
      : removeIfThere(this.#disk, file);
  }

  /** Copies a base out of its verified chunks, in place of any other. */
  async setBase(base: BaseModel | undefined, signal: AbortSignal): Promise<void> {
    const bases = join(this.#root, VLLM_FILES.bases);
    if (base !== undefined && (await namesIn(this.#disk, bases)).includes(base.cid)) return;
    await remove(bases);
    if (base === undefined) return;
    const { cid, folder, files = [] } = base;
    await this.#disk.mkdir(bases, { recursive: true });
    const needed = files.reduce((sum, { bytes }) => sum + bytes, 0);
    const { freeBytes } = await this.#disk.space(bases);
    if (needed > freeBytes)
      throw new Error(`they need ${Math.ceil(needed / 2 ** 20)}Mi, and ${Math.floor(freeBytes / 2 ** 20)}Mi are free`);
    const contents = files.map(({ path }) => [path, streamFile(join(folder, path))] as const);
    await this.#write(join(bases, cid), contents, signal);
  }

  /** @returns its path for vLLM */
  async addAdapter(name: string, files: Readonly<Record<string, Uint8Array>>): Promise<string> {
    const contents = Object.entries(files).map(([path, bytes]) => [path, [bytes]] as const);
    await this.#write(join(this.#root, VLLM_FILES.adapters, name), contents);
    return `./${VLLM_FILES.adapters}/${name}`;
  }

  async removeAdapters(isUnused: (name: string) => boolean): Promise<void> {
    const adapters = join(this.#root, VLLM_FILES.adapters);
    for (const name of await namesIn(this.#disk, adapters))
      if (isUnused(name.replace(/\.part$/, ''))) await remove(join(adapters, name));
  }

  /** The folder gets its name when it is complete. */
  async #write(folder: string, files: readonly (readonly [string, Content])[], signal?: AbortSignal): Promise<void> {
    const part = `${folder}.part`;
    try {
      for (const [path, content] of files) {
        await this.#disk.mkdir(dirname(join(part, path)), { recursive: true });
        const file = await this.#disk.open(join(part, path), 'w');
        try {
          for await (const bytes of content) {
            signal?.throwIfAborted();
            await file.writeFile(bytes);
          }
          await file.sync();
        } finally {
          await file.close();
        }
      }
      await this.#disk.rename(part, folder);
    } finally {
      await remove(part);
    }
  }

  /** A malformed file counts as missing. */
  async #read<T>(path: string, schema: z.ZodType<T>): Promise<T | undefined> {
    const text = new TextDecoder().decode(await readIfThere(this.#disk, join(this.#root, path)));
    try {
      return schema.parse(JSON.parse(text));
    } catch {
      return undefined;
    }
  }
}

const remove = (path: string): Promise<void> => rm(path, { recursive: true, force: true });
