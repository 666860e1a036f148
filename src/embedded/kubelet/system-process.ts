/** Identifies and signals processes of the operating system. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

/** Start time of a process, which identifies it together with its pid. Undefined if it has ended. */
export function startTimeOf(pid: number): string | undefined {
  const [state, started] = process.platform === 'linux' ? fromProc(pid) : fromPs(pid);
  return state === undefined || state.startsWith('Z') ? undefined : started;
}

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
