/** Processes of this machine: from /proc on Linux, from `ps` on macOS. */
import { execFile } from 'node:child_process';
import { readdir, readFile } from 'node:fs/promises';
import { promisify } from 'node:util';

export interface Running {
  readonly pid: number;
  readonly parent: number;
  readonly words: string;
}

/** A process with all its descendants. */
export async function family(pid: number): Promise<readonly Running[]> {
  const all = await processes();
  const members = all.filter((one) => one.pid === pid);
  for (const member of members) members.push(...all.filter(({ parent }) => parent === member.pid));
  return members;
}

/** The processes that are still running. */
export async function left(before: readonly Running[]): Promise<readonly Running[]> {
  const now = await processes();
  return before.filter(({ pid, words }) => now.some((one) => one.pid === pid && one.words === words));
}

async function processes(): Promise<readonly Running[]> {
  if (process.platform !== 'linux') {
    const { stdout } = await promisify(execFile)('ps', ['-A', '-ww', '-o', 'pid=,ppid=,command=']);
    return stdout.split('\n').flatMap((line) => {
      const [, pid, parent, words = ''] = /^ *(\d+) +(\d+) +(.*)$/.exec(line) ?? [];
      return pid === undefined ? [] : [{ pid: Number(pid), parent: Number(parent), words }];
    });
  }
  const numbers = (await readdir('/proc')).filter((name) => /^\d+$/.test(name));
  const found = await Promise.all(
    numbers.map(async (pid): Promise<readonly Running[]> => {
      try {
        const words = (await readFile(`/proc/${pid}/cmdline`, 'utf8')).replaceAll('\0', ' ').trim();
        const parent = /^PPid:\s+(\d+)$/m.exec(await readFile(`/proc/${pid}/status`, 'utf8'))?.[1];
        // A zombie process has no command line.
        return words === '' ? [] : [{ pid: Number(pid), parent: Number(parent), words }];
      } catch {
        return []; // it has ended meanwhile
      }
    }),
  );
  return found.flat();
}
