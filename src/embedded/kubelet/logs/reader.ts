/** Reads the log of one run of a container, for `kubectl logs`. */
import { closeSync, openSync, readFileSync, readSync } from 'node:fs';
import type { LogOptions } from '../../pod-access.ts';
import { type LogWriter, logFile, rotatedLogFile } from './writer.ts';

interface Line {
  readonly time: string;
  readonly text: string;
  readonly isWhole: boolean;
}

function parse(line: string): Line | undefined {
  const [, time = '', tag, text = ''] = /^(\S+) \S+ ([FP]) (.*)$/s.exec(line) ?? [];
  return tag === undefined ? undefined : { time, text, isWhole: tag === 'F' };
}

const linesOf = (text: string): readonly Line[] =>
  text
    .split('\n')
    .map(parse)
    .filter((line) => line !== undefined);

/** The last lines. Parts of a split line count as one. */
function lastLines(lines: readonly Line[], count: number): readonly Line[] {
  let left = count;
  let from = lines.length;
  while (from > 0) {
    const endsLine = lines[from - 1]?.isWhole === true || from === lines.length;
    if (endsLine && left-- <= 0) break;
    from -= 1;
  }
  return lines.slice(from);
}

/** Reads complete lines from a file, continuing where it stopped. */
class Tail {
  readonly #buffer = Buffer.alloc(64 * 1024);
  #file: number;
  #at: number;
  #rest = Buffer.alloc(0);

  constructor(path: string, at: number) {
    this.#file = openSync(path, 'r');
    this.#at = at;
  }

  /** Undefined at the end of the file. */
  next(): readonly Line[] | undefined {
    const size = readSync(this.#file, this.#buffer, 0, this.#buffer.length, this.#at);
    if (size === 0) return undefined;
    this.#at += size;
    const all = Buffer.concat([this.#rest, this.#buffer.subarray(0, size)]);
    const end = all.lastIndexOf('\n') + 1;
    this.#rest = Buffer.from(all.subarray(end));
    return linesOf(all.toString('utf8', 0, end));
  }

  reopen(path: string): void {
    const next = openSync(path, 'r');
    this.close();
    this.#file = next;
    this.#at = 0;
  }

  close(): void {
    closeSync(this.#file);
  }
}

async function* follow(path: string, at: number, writer: LogWriter, signal: AbortSignal): AsyncGenerator<Line> {
  let { files } = writer;
  const tail = new Tail(path, at);
  try {
    while (!signal.aborted) {
      // Checked before reading, so that later lines are read next time.
      const { isEnded, files: now } = writer;
      const lines = tail.next();
      if (lines !== undefined) yield* lines;
      else if (now !== files) {
        tail.reopen(path);
        files = now;
      } else if (isEnded) return;
      else await writer.changed(signal);
    }
  } finally {
    tail.close();
  }
}

const read = (path: string): Buffer => {
  try {
    return readFileSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return Buffer.alloc(0);
    throw error;
  }
};

/** The end of a run's log, at most `max` characters. */
export const lastText = (folder: string, run: number, max: number): string =>
  linesOf(
    read(logFile(folder, run))
      .subarray(-4 * max)
      .toString('utf8'),
  )
    .map(({ text, isWhole }) => (isWhole ? `${text}\n` : text))
    .join('')
    .slice(-max);

export interface LogSource {
  readonly folder: string;
  readonly run: number;
  /** The writer of a run that has not ended. */
  readonly writer: LogWriter | undefined;
  /** Wall clock, ms. */
  readonly now: number;
}

export async function* readLog(
  { folder, run, writer, now }: LogSource,
  options: LogOptions,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const { tailLines, sinceSeconds, sinceTime, timestamps = false } = options;
  const since = sinceSeconds !== undefined ? now - sinceSeconds * 1000 : Date.parse(sinceTime ?? '') || 0;
  const isWanted = ({ time }: Line): boolean => since === 0 || Date.parse(time) >= since;
  let left = options.limitBytes ?? Number.POSITIVE_INFINITY;
  const shown = (lines: readonly Line[]): Buffer => {
    const text = lines.map(({ time, text, isWhole }) => `${timestamps ? `${time} ` : ''}${text}${isWhole ? '\n' : ''}`);
    const bytes = Buffer.from(text.join('')).subarray(0, left);
    left -= bytes.length;
    return bytes;
  };
  const present = read(logFile(folder, run));
  const lines = linesOf(Buffer.concat([read(rotatedLogFile(folder, run)), present]).toString('utf8'));
  const first = shown((tailLines === undefined ? lines : lastLines(lines, tailLines)).filter(isWanted));
  // No line was written since the files were read, so none is missed or repeated.
  const more = options.follow === true && writer !== undefined;
  const rest = more ? follow(logFile(folder, run), present.length, writer, signal) : undefined;
  const started = rest?.next();
  started?.catch(() => undefined); // thrown below, when the client has read the first lines
  try {
    if (first.length > 0) yield first;
    if (rest === undefined || started === undefined) return;
    for (let next = await started; next.done !== true && left > 0; next = await rest.next()) {
      if (isWanted(next.value)) yield shown([next.value]);
    }
  } finally {
    await rest?.return(undefined);
  }
}
