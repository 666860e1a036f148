/** Identifies and signals processes of the operating system. */
import { execFileSync } from 'node:child_process';
import { readFileSync, statSync } from 'node:fs';
import { uptime } from 'node:os';

/** Start time of a process, which identifies it together with its pid. Undefined if it has ended. */
export function startTimeOf(pid: number): string | undefined {
  const [state, started] = process.platform === 'linux' ? fromProc(pid) : fromPs(pid);
  return state === undefined || state.startsWith('Z') ? undefined : started;
}

/**
 * What is written to a file in `folder`, so that the process is recognised later. Ids and start times repeat from one boot to the next, and a
 * copy of the folder must not lay claim to the processes of the original. Undefined if the process has ended.
 */
export function identityOf(pid: number, folder: string): string | undefined {
  const started = startTimeOf(pid);
  // Elsewhere, the start time is a date.
  const boot = process.platform === 'linux' ? readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim() : '';
  const { dev, ino } = statSync(folder, { bigint: true });
  return started && `${started}/${boot}/${dev}/${ino}`;
}

/** Whether a file was written since the machine started. That is all there is to check in those of release 0.5.0 and before. */
export const isOfThisBoot = (file: string, now: number): boolean =>
  (statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0) > now - uptime() * 1000;

type StateAndStartTime = readonly (string | undefined)[];

function fromProc(pid: number): StateAndStartTime {
  try {
    // The process name before it, in parentheses, may contain any character.
    const [state, ...numbers] = readFileSync(`/proc/${pid}/stat`, 'utf8')
      .replace(/^.*\) /s, '')
      .split(' ');
    return [state, numbers[18]];
  } catch {
    return [];
  }
}

function fromPs(pid: number): StateAndStartTime {
  try {
    const text = execFileSync('ps', ['-o', 'stat=,lstart=', '-p', String(pid)], { encoding: 'utf8' });
    const [state, ...started] = text.trim().split(/\s+/);
    return [state, started.join(' ')];
  } catch {
    return [];
  }
}

/** Sends a signal to a process group. */
export function killGroup(pid: number, signal: 'SIGTERM' | 'SIGKILL'): void {
  try {
    process.kill(-pid, signal);
  } catch (error) {
    // The group has ended. macOS returns EPERM while its last process is ending.
    const { code } = error as NodeJS.ErrnoException;
    if (code !== 'ESRCH' && code !== 'EPERM') throw error;
  }
}
