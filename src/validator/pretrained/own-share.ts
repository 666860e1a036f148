import { rm } from 'node:fs/promises';
import type { CID } from 'multiformats/cid';
import { z } from 'zod';
import { decodeChecked, encode, unlessMalformed } from '../../lib/codec/index.ts';
import { type Disk, readIfThere, replaceFile } from '../../lib/disk/index.ts';
import { cidSchema, MAX_CHUNKS } from '../../network/chunks/index.ts';
import type { World } from '../world.ts';

export const shareEntries = z.array(z.tuple([z.int().min(0).max(MAX_CHUNKS), cidSchema])).max(MAX_CHUNKS);
export const SHARE_LIMIT = { what: 'a list of downloaded chunks', maxBytes: 64 * MAX_CHUNKS };

/** How much of a share a peer knows: `count` entries of the list with this id. */
export interface ShareCursor {
  readonly id: number;
  readonly count: number;
}

/** The entries after a cursor, or all if the list has another id. */
export interface SharePage {
  readonly id: number;
  readonly chunks: readonly (readonly [index: number, cid: CID])[];
}

/** The chunks of a base that this validator has downloaded before their CIDs were known. Methods throw the disk's errors. */
export class OwnShare {
  /** By index, in the order of their arrival. */
  readonly chunks = new Map<number, CID>();
  readonly #file: string;
  readonly #disk: Disk;
  #id: number;

  constructor(file: string, { disk, random }: Pick<World, 'disk' | 'random'>) {
    this.#file = file;
    this.#disk = disk;
    this.#id = Math.floor(random() * 2 ** 48);
  }

  /** Reads the list of an earlier process. The store may have lost some of its chunks. */
  async load(): Promise<void> {
    const bytes = await readIfThere(this.#disk, this.#file);
    const entries = bytes && unlessMalformed(() => decodeChecked(bytes, shareEntries, SHARE_LIMIT));
    for (const [index, cid] of entries ?? []) this.chunks.set(index, cid);
  }

  save(): Promise<void> {
    return replaceFile(this.#disk, this.#file, encode([...this.chunks]));
  }

  /** The list stays in memory, for peers that are not done yet. */
  removeFile(): Promise<void> {
    return rm(this.#file, { force: true });
  }

  forget(indexes: readonly number[]): void {
    for (const index of indexes) if (this.chunks.delete(index)) this.#id += 1;
  }

  after({ id, count }: ShareCursor): SharePage {
    return { id: this.#id, chunks: [...this.chunks].slice(id === this.#id ? count : 0) };
  }
}
