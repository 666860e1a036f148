/** Writes the log of one run of a container, in the format of kubelets: `time stream F|P text`. */
import { appendFileSync, closeSync, fstatSync, ftruncateSync, mkdirSync, openSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Clock, Log } from '../../dependencies.ts';

export type Stream = 'stdout' | 'stderr';

/** Size at which a file is rotated. One old file is kept. */
const DEFAULT_MAX_BYTES = 5 * 1024 * 1024;
/** Longer lines are split. */
const MAX_LINE_BYTES = 16 * 1024;
const newline = 10;

export const logFile = (folder: string, run: number): string => join(folder, `${run}.log`);
export const rotatedLogFile = (folder: string, run: number): string => join(folder, `${run}.older.log`);

export class LogWriter {
  readonly #folder: string;
  readonly #run: number;
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #maxBytes: number;
  readonly #rest: Record<Stream, Buffer> = { stdout: Buffer.alloc(0), stderr: Buffer.alloc(0) };
  readonly #waiting = new Set<() => void>();
  /** Undefined until it can be opened. */
  #file: number | undefined;
  #size = 0;
  #files = 0;
  #isEnded = false;
  #hasFailed = false;

  constructor(folder: string, run: number, options: { clock: Clock; log: Log; maxBytes?: number }) {
    this.#folder = folder;
    this.#run = run;
    this.#clock = options.clock;
    this.#log = options.log;
    this.#maxBytes = options.maxBytes ?? DEFAULT_MAX_BYTES;
    this.#try(() => {
      // Only the logs of this run and the previous one are kept.
      for (const old of [logFile(folder, run - 2), rotatedLogFile(folder, run - 2)]) rmSync(old, { force: true });
      this.#open();
    });
  }

  /** Number of files that this run has started. */
  get files(): number {
    return this.#files;
  }

  get isEnded(): boolean {
    return this.#isEnded;
  }

  write(stream: Stream, bytes: Buffer): void {
    const all = this.#rest[stream].length === 0 ? bytes : Buffer.concat([this.#rest[stream], bytes]);
    const lines: string[] = [];
    let from = 0;
    for (let end = all.indexOf(newline); end >= 0; end = all.indexOf(newline, from)) {
      lines.push(this.#line(stream, 'F', all.subarray(from, end)));
      from = end + 1;
    }
    for (; all.length - from > MAX_LINE_BYTES; from += MAX_LINE_BYTES) {
      lines.push(this.#line(stream, 'P', all.subarray(from, from + MAX_LINE_BYTES)));
    }
    this.#rest[stream] = Buffer.from(all.subarray(from));
    this.#append(lines);
  }

  /** Writes an unfinished last line and closes the file. */
  end(): void {
    if (this.#isEnded) return;
    const left = (['stdout', 'stderr'] as const).filter((stream) => this.#rest[stream].length > 0);
    this.#append(left.map((stream) => this.#line(stream, 'P', this.#rest[stream])));
    this.#isEnded = true;
    if (this.#file !== undefined) closeSync(this.#file);
    this.#wake();
  }

  /** Resolves at the next line, at the end, or when the signal is aborted. */
  changed(signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      if (this.#isEnded || signal.aborted) return resolve();
      const done = (): void => {
        this.#waiting.delete(done);
        signal.removeEventListener('abort', done);
        resolve();
      };
      this.#waiting.add(done);
      signal.addEventListener('abort', done);
    });
  }

  #line(stream: Stream, tag: 'F' | 'P', text: Buffer): string {
    return `${new Date(this.#clock.now()).toISOString()} ${stream} ${tag} ${text.toString('utf8')}\n`;
  }

  #append(lines: readonly string[]): void {
    if (lines.length === 0 || this.#isEnded) return;
    this.#try(() => {
      const file = this.#file ?? this.#open();
      const bytes = Buffer.from(lines.join(''));
      try {
        appendFileSync(file, bytes);
      } catch (error) {
        ftruncateSync(file, this.#size); // remove a partial line
        throw error;
      }
      this.#size += bytes.length;
      if (this.#size > this.#maxBytes) this.#rotate(file);
    });
    this.#wake();
  }

  /** If the disk is full, log lines are lost but the pod keeps running. */
  #try(work: () => void): void {
    try {
      work();
      this.#hasFailed = false;
    } catch (error) {
      if (!this.#hasFailed) this.#log.warn({ err: error, folder: this.#folder }, 'could not write container logs');
      this.#hasFailed = true;
    }
  }

  #open(): number {
    mkdirSync(this.#folder, { recursive: true });
    this.#file = openSync(logFile(this.#folder, this.#run), 'a', 0o600);
    this.#size = fstatSync(this.#file).size;
    this.#files += 1;
    return this.#file;
  }

  #rotate(file: number): void {
    renameSync(logFile(this.#folder, this.#run), rotatedLogFile(this.#folder, this.#run));
    closeSync(file);
    this.#file = undefined;
    this.#open();
  }

  #wake(): void {
    for (const done of [...this.#waiting]) done();
  }
}
