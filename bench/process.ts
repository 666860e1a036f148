import type { ChildProcess } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Node flags and other environment variables that are set in the image. */
export const IMAGE_FLAGS = ['--max-semi-space-size=2'] as const;
export const IMAGE_ENV = { MALLOC_MMAP_THRESHOLD_: '262144' } as const;

interface Leave {
  readonly do: 'leave';
}

interface Failed {
  readonly event: 'failed';
  readonly why: string;
}

/** How to start a process and communicate with it. */
export interface ProcessOptions<Command> {
  readonly name: string;
  /** Folder for its stderr. */
  readonly folder: string;
  /** @param stderr a file descriptor */
  readonly start: (stderr: number) => ChildProcess;
  readonly send: (child: ChildProcess, command: Command | Leave) => void;
  /** How long it may take to end. ms */
  readonly patienceMs: number;
}

/** A child process of a benchmark, which receives commands and sends events. */
export class BenchProcess<Command extends { readonly do: string }, Event extends { readonly event: string }> {
  readonly name: string;
  protected readonly child: ChildProcess;
  readonly #options: ProcessOptions<Command>;
  readonly #log: string;
  readonly #exited: Promise<void>;
  readonly #waiting = new Map<string, PromiseWithResolvers<Event>>();
  readonly #unread = new Map<string, Event>();
  #failure: Error | undefined;
  #isLeaving = false;

  constructor(options: ProcessOptions<Command>) {
    this.#options = options;
    this.name = options.name;
    this.#log = join(options.folder, 'stderr.log');
    const log = openSync(this.#log, 'w');
    this.child = options.start(log);
    closeSync(log);
    this.#exited = new Promise((resolve) => this.child.once('exit', () => resolve()));
    this.child.once('error', (error) => this.#fail(`could not be started: ${error.message}`));
    this.child.once('exit', (code, signal) => {
      if (!this.#isLeaving) this.#fail(`ended by itself (${signal ?? `exit code ${code}`})`);
    });
  }

  /** Waits for the next event of a kind, or returns the last unread one. Rejects if the process fails. */
  async next<K extends Event['event']>(kind: K): Promise<Extract<Event, { readonly event: K }>> {
    const unread = this.#unread.get(kind);
    this.#unread.delete(kind);
    if (unread !== undefined) return unread as Extract<Event, { readonly event: K }>;
    if (this.#failure !== undefined) throw this.#failure;
    const waiting = this.#waiting.get(kind) ?? Promise.withResolvers<Event>();
    this.#waiting.set(kind, waiting);
    return (await waiting.promise) as Extract<Event, { readonly event: K }>;
  }

  tell(command: Command | Leave): void {
    if (command.do === 'leave') this.#isLeaving = true;
    this.#options.send(this.child, command);
  }

  /** Stops it, or kills it if it takes too long. */
  async stop(): Promise<void> {
    this.tell({ do: 'leave' });
    const kill = setTimeout(() => this.child.kill('SIGKILL'), this.#options.patienceMs);
    if (this.child.exitCode === null && this.child.signalCode === null && this.child.pid !== undefined)
      await this.#exited;
    clearTimeout(kill);
  }

  /** Handles an event. */
  protected hear(event: Event | Failed): void {
    if (event.event === 'failed') {
      this.#fail((event as Failed).why);
      return;
    }
    const waiting = this.#waiting.get(event.event);
    this.#waiting.delete(event.event);
    if (waiting === undefined) this.#unread.set(event.event, event as Event);
    else waiting.resolve(event as Event);
  }

  #fail(why: string): void {
    const last = readFileSync(this.#log, 'utf8').trim().split('\n').slice(-10).join('\n');
    this.#failure ??= new Error(`${this.name}: ${why}${last === '' ? '' : `\n${last}`}`);
    for (const { reject } of this.#waiting.values()) reject(this.#failure);
    this.#waiting.clear();
  }
}
