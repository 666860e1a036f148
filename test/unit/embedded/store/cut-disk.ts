/** Watches the syncs of a real folder, and knows what a power cut would leave of it. */
import {
  closeSync,
  existsSync,
  fstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import type { BlockingSyncs } from '../../../../src/lib/disk/index.ts';

/** What reaches the disk of bytes that were appended and not synced. */
export type Tear = (unsynced: Buffer) => Buffer;

export class CutDisk implements BlockingSyncs {
  fileSyncs = 0;
  /** Called before each sync. It may throw. */
  before: (kind: 'file' | 'folder') => void = () => undefined;
  /** Synced size by inode. Files are only appended to. */
  readonly #sizes = new Map<number, number>();
  /** Synced names by folder. A file stays open, so that it can be read after it was replaced. */
  readonly #names = new Map<string, ReadonlyMap<string, number | 'folder'>>();
  readonly #opened: number[] = [];

  file(descriptor: number): void {
    this.before('file');
    this.fileSyncs += 1;
    const { ino, size } = fstatSync(descriptor);
    this.#sizes.set(ino, size);
  }

  folder(path: string): void {
    this.before('folder');
    const names = new Map<string, number | 'folder'>();
    for (const name of readdirSync(path)) {
      const found = statSync(join(path, name));
      if (found.isDirectory()) names.set(name, 'folder');
      if (found.isFile()) names.set(name, this.#open(join(path, name)));
    }
    this.#names.set(path, names);
  }

  /** Writes what is left of `from` to the new folder `to`. @param hasNewNames whether renames have reached the disk by themselves */
  cut(from: string, to: string, tear: Tear, hasNewNames: boolean): void {
    mkdirSync(to, { recursive: true });
    for (const [name, entry] of this.#names.get(from) ?? []) {
      const path = join(from, name);
      if (entry === 'folder') {
        this.cut(path, join(to, name), tear, hasNewNames);
        continue;
      }
      const descriptor = hasNewNames && existsSync(path) ? this.#open(path) : entry;
      const { ino, size } = fstatSync(descriptor);
      const bytes = Buffer.alloc(size);
      readSync(descriptor, bytes, 0, size, 0);
      const synced = this.#sizes.get(ino) ?? 0;
      writeFileSync(join(to, name), Buffer.concat([bytes.subarray(0, synced), tear(bytes.subarray(synced))]));
    }
  }

  close(): void {
    for (const descriptor of this.#opened) closeSync(descriptor);
  }

  #open(path: string): number {
    const descriptor = openSync(path, 'r');
    this.#opened.push(descriptor);
    return descriptor;
  }
}
