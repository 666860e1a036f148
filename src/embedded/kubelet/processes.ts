/**
 * All processes that the kubelet starts. None outlives it: if the kubelet is killed, a small shell script ends the
 * remaining processes, and the next kubelet waits until they are gone.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Clock } from '../dependencies.ts';
import { type Command, type OnOutput, type Running, startProcess } from './pod/process.ts';
import { identityOf, killGroup } from './system-process.ts';
import { pause } from './wait.ts';

/** Time for processes to end by themselves after the kubelet was killed, seconds. */
const patience = 5;
/** Waits for the end of the kubelet, then kills the processes listed in the folder `$0`. */
const guard = `while read -r line; do :; done
left=$(ls "$0")
[ -z "$left" ] || sleep ${patience}
for pid in $left; do kill -s KILL -- "-$pid"; done`;
const LOOK_AGAIN_MS = 20;

export class Processes {
  readonly #folder: string;
  readonly #guard: ChildProcess;

  /** Resolves when no process of an earlier kubelet is left, since two must never use the same volume. */
  static async open(folder: string, clock: Clock): Promise<Processes> {
    mkdirSync(folder, { recursive: true });
    for (const name of readdirSync(folder)) {
      const identity = readFileSync(join(folder, name), 'utf8');
      while (identity !== '' && identityOf(Number(name)) === identity) {
        killGroup(Number(name), 'SIGKILL');
        await pause(clock, LOOK_AGAIN_MS, new AbortController().signal);
      }
      rmSync(join(folder, name));
    }
    return new Processes(folder);
  }

  private constructor(folder: string) {
    this.#folder = folder;
    this.#guard = spawn('/bin/sh', ['-c', guard, folder], { detached: true, stdio: ['pipe', 'ignore', 'ignore'] });
    this.#guard.on('error', () => undefined);
    this.#guard.stdin?.on('error', () => undefined);
    this.#guard.unref();
  }

  /** @throws Error when it cannot be started */
  async start(command: Command, onOutput: OnOutput): Promise<Running> {
    let file: string | undefined;
    const running = await startProcess(command, onOutput, (pid) => {
      file = join(this.#folder, String(pid));
      try {
        writeFileSync(file, identityOf(pid) ?? '');
      } catch (error) {
        // It would outlive the kubelet, and run beside its next attempt.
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
    this.#guard.stdin?.destroy();
  }
}
