/** Starts and stops the process of a container, with all its children. */
import { type ChildProcess, spawn } from 'node:child_process';
import { constants } from 'node:os';
import type { Stream } from '../logs/writer.ts';
import { killGroup } from '../system-process.ts';

export interface Command {
  readonly command: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly folder: string;
}

export interface ExitStatus {
  readonly exitCode: number;
  readonly signal?: number;
}

export interface RunningProcess {
  readonly pid: number;
  /** Resolves when the process and its output have ended. */
  readonly ended: Promise<ExitStatus>;
  kill(signal: 'SIGTERM' | 'SIGKILL'): void;
}

export type OnOutput = (stream: Stream, bytes: Buffer) => void;

/** How long to wait for output after the process has ended, ms. */
const LATE_OUTPUT_MS = 1000;
/**
 * Starts a process in its own process group, so that Ctrl-C in a terminal does not reach it and its children can be
 * killed with it.
 * @param onPid called before anything else can happen
 * @throws Error if it cannot be started
 */
export async function startProcess(
  { command, env, folder }: Command,
  onOutput: OnOutput,
  onPid: (pid: number) => void,
): Promise<RunningProcess> {
  const [program = '', ...args] = command;
  const child = spawn(program, args, {
    cwd: folder,
    env,
    detached: true,
    // The last one is the pipe that in-pod/main.ts watches.
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
  });
  if (child.pid !== undefined) onPid(child.pid);
  child.stdout?.on('data', (bytes: Buffer) => onOutput('stdout', bytes));
  child.stderr?.on('data', (bytes: Buffer) => onOutput('stderr', bytes));
  child.stdio[3]?.on('error', () => undefined);
  const ended = exitOf(child);
  await new Promise((resolve, reject) => {
    child.once('spawn', resolve);
    child.once('error', reject);
  });
  const { pid = 0 } = child;
  return { pid, ended, kill: (signal) => killGroup(pid, signal) };
}

function exitOf(child: ChildProcess): Promise<ExitStatus> {
  return new Promise((resolve) => {
    child.once('exit', (code, signal) => {
      const { pid } = child;
      if (pid !== undefined) killGroup(pid, 'SIGKILL');
      const number = signal === null ? undefined : constants.signals[signal];
      const end = { exitCode: code ?? 128 + (number ?? 0), ...(number === undefined ? {} : { signal: number }) };
      const late = setTimeout(() => {
        for (const stream of child.stdio) stream?.destroy();
      }, LATE_OUTPUT_MS);
      child.once('close', () => {
        clearTimeout(late);
        resolve(end);
      });
    });
  });
}
