/** Runs the code of one simulated site as a training pod would: in its own copy of the folder. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createWriteStream } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { finished } from 'node:stream/promises';
import { CODE_VARIABLES } from '../../api/index.ts';
import { unpackCode } from '../../client/code/unpack.ts';
import { errorCode } from '../../lib/disk/index.ts';
import type { LocalAccess } from '../../validator/code/simulation/index.ts';
import type { Io } from '../io.ts';
import { launcherFilter } from '../train/code/launcher-frames.ts';
import { localVariables } from '../train/code/local-run.ts';
import type { CodeSource } from '../train/code/source.ts';

/** How long the last lines of code that has ended are awaited. Processes that it has left behind may keep the pipes open. */
const LAST_LINES_MS = 1000;

export interface SiteProcesses {
  readonly source: CodeSource;
  readonly archive: Uint8Array;
  readonly python: string;
  /** The words after `python -m murmuration run`. */
  readonly words: readonly string[];
  readonly sites: number;
  /** Gets a folder for each site. */
  readonly folder: string;
  readonly secretOf: (name: string) => string;
}

export const logOf = (folder: string, name: string): string => join(folder, name, 'log');

/** Shows its lines as they come, and keeps them. @returns its exit code */
export async function runSite(
  { source, archive, python, words, sites, folder, secretOf }: SiteProcesses,
  name: string,
  access: LocalAccess,
  io: Pick<Io, 'env' | 'note' | 'signal'>,
): Promise<number> {
  const [own, copy] = [join(folder, name), join(folder, name, 'code')];
  await mkdir(own, { recursive: true });
  await unpackCode(archive, copy);
  const env = {
    // The sites share the cores of this machine.
    OMP_NUM_THREADS: String(Math.max(1, Math.floor(availableParallelism() / sites))),
    PYTHONBREAKPOINT: 'murmuration.debugger.stop',
    ...io.env,
    ...(await localVariables(own, access, secretOf(name))),
    [CODE_VARIABLES.validator]: name,
    // Its lines are kept here, so the package needs no second process that sends them.
    MURMURATION_ENDING_FILE: join(own, 'ending'),
    MURMURATION_DEBUGGER_LOCK: join(folder, 'debugger'),
    PYTHONUNBUFFERED: '1',
    PATH: [dirname(python), io.env.PATH ?? []].flat().join(delimiter),
  };
  io.signal.throwIfAborted();
  // python/murmuration/debugger.py talks on the last two. A group of its own lets the workers of the code end with it.
  const child = spawn(python, ['-m', 'murmuration', 'run', ...words], {
    ...{ cwd: copy, env, detached: true },
    stdio: ['ignore', 'pipe', 'pipe', 0, 2],
  });
  const log = createWriteStream(logOf(folder, name));
  for (const input of [child.stdout, child.stderr].filter((one) => one !== null)) {
    const isShown = launcherFilter();
    createInterface({ input }).on('line', (line) => {
      log.write(`${line}\n`);
      if (isShown(line)) io.note(`${name}  ${line.replaceAll(copy, source.folder)}`);
    });
  }
  const kill = (): void => killGroup(child.pid);
  const closed = once(child, 'close').catch(() => undefined);
  io.signal.addEventListener('abort', kill);
  process.once('exit', kill);
  try {
    const [exitCode] = await once(child, 'exit');
    return exitCode ?? 1;
  } finally {
    kill();
    io.signal.removeEventListener('abort', kill);
    process.off('exit', kill);
    await Promise.race([closed, once(AbortSignal.timeout(LAST_LINES_MS), 'abort')]);
    for (const stream of [child.stdout, child.stderr]) stream?.destroy();
    await finished(log.end());
  }
}

function killGroup(pid: number | undefined): void {
  try {
    if (pid !== undefined) process.kill(-pid, 'SIGKILL');
  } catch (error) {
    if (errorCode(error) !== 'ESRCH') throw error;
  }
}
