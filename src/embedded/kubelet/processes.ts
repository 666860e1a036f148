/**
 * All processes that the kubelet starts. None outlives it: if the kubelet is killed, a small shell script ends the
 * remaining processes, and the next kubelet waits until they are gone.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pause } from '../../lib/base/index.ts';
import type { Clock } from '../dependencies.ts';
import { type Command, type OnOutput, type RunningProcess, startProcess } from './pod/process.ts';
import { identityOf, isOfThisBoot, killGroup, startTimeOf } from './system-process.ts';

/** Time for processes to end by themselves after the kubelet was killed, seconds. */
const GRACE_SECONDS = 5;
/** Waits for the end of the kubelet, then kills the processes listed in the folder `$0`. */
const WATCHDOG_SCRIPT = `while read -r line; do :; done
left=$(ls "$0")
[ -z "$left" ] || sleep ${GRACE_SECONDS}
for pid in $left; do kill -s KILL -- "-$pid"; done`;
const POLL_MS = 20;

export class Processes {
  readonly #folder: string;
  readonly #watchdog: ChildProcess;

  /** Resolves when no process of an earlier kubelet is left, since two must never use the same volume. */
  static async open(folder: string, clock: Clock): Promise<Processes> {
    mkdirSync(folder, { recursive: true });
    for (const name of readdirSync(folder)) {
      const [pid, file] = [Number(name), join(folder, name)];
      const identity = readFileSync(file, 'utf8');
      const mayBeStartTime = isOfThisBoot(file, Date.now());
      while (identityOf(pid, folder) === identity || (mayBeStartTime && startTimeOf(pid) === identity)) {
        killGroup(pid, 'SIGKILL');
        await pause(clock, POLL_MS, new AbortController().signal);
      }
      rmSync(file);
    }
    return new Processes(folder);
  }

  private constructor(folder: string) {
    this.#folder = folder;
    this.#watchdog = spawn('/bin/sh', ['-c', WATCHDOG_SCRIPT, folder], {
      detached: true,
      stdio: ['pipe', 'ignore', 'ignore'],
    });
    this.#watchdog.on('error', () => undefined);
    this.#watchdog.stdin?.on('error', () => undefined);
    this.#watchdog.unref();
  }

  /** @throws Error when it cannot be started */
  async start(command: Command, onOutput: OnOutput): Promise<RunningProcess> {
    let file: string | undefined;
    const running = await startProcess(command, onOutput, (pid) => {
      file = join(this.#folder, String(pid));
      try {
        writeFileSync(file, identityOf(pid, this.#folder) ?? '');
      } catch (error) {
        // It would outlive the kubelet, and run at the same time as its next attempt.
        killGroup(pid, 'SIGKILL');
        rmSync(file, { force: true });
        throw error;
      }
    });
    const ended = running.ended.finally(() => {
      if (file !== undefined) rmSync(file, { force: true });
    });
    return { ...running, ended };
  }

  /** To be called when all processes have ended. */
  close(): void {
    this.#watchdog.stdin?.destroy();
  }
}
