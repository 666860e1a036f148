import { cpSync, rmSync } from 'node:fs';

/** Copies the files of a running validator, as a crash would leave them. It begins again if a write that was under way renames one. */
export function copyLive(folder: string, copy: string): void {
  for (let left = 10; ; left--) {
    try {
      cpSync(folder, copy, { recursive: true, filter: (file) => !file.endsWith('.sock') });
      return;
    } catch (error) {
      if (left === 0 || (error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
      rmSync(copy, { recursive: true, force: true });
    }
  }
}
