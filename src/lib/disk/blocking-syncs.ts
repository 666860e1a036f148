/** Syncs for code that cannot wait for a promise. They block the thread until the disk has answered. */
import { closeSync, fdatasyncSync, fsyncSync, mkdirSync, openSync } from 'node:fs';
import { parentsOfNew } from './disk.ts';

/** Tests pass some that record what a power cut would leave. Both throw the disk's error. */
export interface BlockingSyncs {
  /** Syncs the content and the size of an open file. */
  file(descriptor: number): void;
  /** Syncs the names in a folder. */
  folder(path: string): void;
}

export const realSyncs: BlockingSyncs = {
  file: fdatasyncSync,
  folder(path) {
    const descriptor = openSync(path, 'r');
    try {
      fsyncSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
  },
};

/** Creates a folder and its missing parents, for their owner only, so that they survive a power cut. @throws the disk's error */
export function makeFolderSync(path: string, syncs: BlockingSyncs = realSyncs): void {
  const first = mkdirSync(path, { recursive: true, mode: 0o700 });
  for (const parent of parentsOfNew(path, first)) syncs.folder(parent);
}
