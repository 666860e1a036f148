/** Measures the memory of another Node process from within. It needs Linux. */
import { existsSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

const ANSWER_MS = 120_000;

/** The memory of a process in bytes. The heap is that of its main thread. */
export interface Memory {
  readonly resident: number;
  /** The resident pages of Node and its libraries, which processes share. */
  readonly mappedFiles: number;
  /** The resident pages of the heap's young generation. */
  readonly youngPages: number;
  /** The other resident pages of the heap. */
  readonly oldPages: number;
  /** The bytecode and machine code in the heap. */
  readonly code: number;
  /** Everything else that is in the heap. */
  readonly objects: number;
  readonly buffers: number;
}

/** The memory before and after a full garbage collection. */
export type Probed = Readonly<Record<'before' | 'after', Memory>>;

/** This runs in the other process, so it cannot use anything else of this file. Importing TypeScript there would add to its memory. */
function answerProbes(folder: string): void {
  if (!process.getBuiltinModule('node:worker_threads').isMainThread) return;
  const { readFileSync, renameSync, writeFileSync } = process.getBuiltinModule('node:fs');
  const memory = (): Memory => {
    const spaces = process.getBuiltinModule('node:v8').getHeapSpaceStatistics();
    const total = (names: RegExp, field: 'physical_space_size' | 'space_used_size'): number =>
      spaces.reduce((sum, space) => sum + (names.test(space.space_name) ? space[field] : 0), 0);
    const { rss, arrayBuffers } = process.memoryUsage();
    return {
      resident: rss,
      mappedFiles: 1024 * Number(/RssFile:\s+(\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))?.[1]),
      youngPages: total(/^new/, 'physical_space_size'),
      oldPages: total(/^(?!new)/, 'physical_space_size'),
      code: total(/^(code|trusted)/, 'space_used_size'),
      objects: total(/^(?!code|trusted)/, 'space_used_size'),
      buffers: arrayBuffers,
    };
  };
  process.on('SIGUSR2', () => {
    const before = memory();
    // Buffers are freed in the background, and the second collection waits for that.
    gc?.();
    gc?.();
    const file = `${folder}/memory-${process.pid}.json`;
    writeFileSync(`${file}.tmp`, JSON.stringify({ before, after: memory() } satisfies Probed));
    renameSync(`${file}.tmp`, file);
  });
}

/** A flag that makes Node run this code first. It has no plain path, since the embedded cluster rewrites those that are below a mount. */
export const preloadFlag = (code: string): string =>
  `--import=data:text/javascript;base64,${Buffer.from(code).toString('base64')}`;

/** The flags of Node that install the probe. */
export const probeFlags = (folder: string): readonly string[] => [
  '--expose-gc',
  preloadFlag(`(${answerProbes})(${JSON.stringify(folder)});`),
];

/** Asks a process that was started with {@link probeFlags} and the same folder. */
export async function probe(folder: string, pid: number): Promise<Probed> {
  const file = join(folder, `memory-${pid}.json`);
  await rm(file, { force: true });
  process.kill(pid, 'SIGUSR2');
  const signal = AbortSignal.timeout(ANSWER_MS);
  while (!existsSync(file)) await sleep(50, undefined, { signal });
  return JSON.parse(await readFile(file, 'utf8')) as Probed;
}
