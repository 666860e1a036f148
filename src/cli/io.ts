/** Streams, environment, time and signals of a command, passed in so that tests can replace them. */
import { buffer } from 'node:stream/consumers';
import { setTimeout as wait } from 'node:timers/promises';
import { decodeText } from '../base/text.ts';
import { type LinePrompt, linePrompt } from './chat/line-prompt.ts';
import { hiddenPrompt } from './keys/hidden-prompt.ts';
import { type SignalSource, stopSignal } from './stop-signal.ts';

/** A stream to write to. */
export interface Output {
  write(data: string | Uint8Array): unknown;
  readonly isTTY?: boolean;
  readonly columns?: number;
  readonly rows?: number;
}

/** What a command reads from and writes to. */
export interface Io {
  /** Results. */
  readonly out: Output;
  /** Progress and errors. */
  readonly err: Output;
  /** All of standard input as text. */
  readonly readInput: () => Promise<string>;
  /** All of standard input as it is. */
  readonly readBytes?: () => Promise<Uint8Array>;
  /** Asks for a password without showing it. Missing if there is no terminal. */
  readonly askHidden?: ((question: string) => Promise<string>) | undefined;
  /** Starts to read lines from the terminal. Missing if there is none. */
  readonly openPrompt?: (() => LinePrompt) | undefined;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Folder that relative paths start from. */
  readonly folder: string;
  /** Milliseconds since the epoch. */
  readonly now: () => number;
  /** Resolves after the given time; rejects when the signal aborts. */
  readonly wait: (milliseconds: number, signal: AbortSignal) => Promise<void>;
  /** Aborted by the first SIGINT or SIGTERM. */
  readonly signal: AbortSignal;
}

/** The streams, environment and signals of this process. */
export function processIo(source: SignalSource = process): Io {
  return {
    out: process.stdout,
    err: process.stderr,
    readInput: async () => decodeText(await buffer(process.stdin)),
    readBytes: () => buffer(process.stdin),
    // Only commands that ask open the standard input.
    get askHidden() {
      return process.stdin.isTTY ? hiddenPrompt(process.stdin, process.stderr) : undefined;
    },
    get openPrompt() {
      return process.stdin.isTTY ? () => linePrompt(process.stdin, process.stderr) : undefined;
    },
    env: process.env,
    folder: process.cwd(),
    now: Date.now,
    wait: (milliseconds, signal) => wait(milliseconds, undefined, { signal }),
    signal: stopSignal(source).signal,
  };
}
