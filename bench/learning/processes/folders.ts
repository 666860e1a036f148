import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TASKS, type TaskName } from '../tasks.ts';

/** Where the processes of a run keep their files, and where they find their volumes. */
export interface RunFolders {
  readonly folder: string;
  readonly mounts: string;
}

/** Temporary folders for runs that follow each other. */
export class Folders implements Disposable {
  readonly #root: string;

  constructor(parent = tmpdir()) {
    this.#root = mkdtempSync(join(parent, 'murmuration-learning-'));
  }

  /** An empty folder, and the volume of a task. */
  next(task: TaskName): RunFolders {
    const mounts = join(this.#root, 'mounts');
    const volume = join(mounts, 'claim', task);
    if (!existsSync(volume)) {
      mkdirSync(volume, { recursive: true });
      for (const [name, bytes] of Object.entries(TASKS[task].files())) writeFileSync(join(volume, name), bytes);
    }
    return { folder: mkdtempSync(join(this.#root, 'run-')), mounts };
  }

  [Symbol.dispose](): void {
    rmSync(this.#root, { recursive: true, force: true, maxRetries: 10, retryDelay: 200 });
  }
}
