/** Streams, environment, time and signals of a command, passed in so that tests can replace them. */
import { buffer } from 'node:stream/consumers';
import { setTimeout as wait } from 'node:timers/promises';
import { failed, usageError } from '../client/errors.ts';
import type { InputIo } from '../client/io.ts';
import { decodeText } from '../lib/base/index.ts';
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

/** What a command reads from and writes to. The first SIGINT or SIGTERM aborts its signal. */
export interface Io extends InputIo {
  /** Results. */
  readonly out: Output;
  /** Progress and errors. */
  readonly err: Output;
  /** Asks for a password without showing it. Missing if there is no terminal. */
  readonly askHidden?: ((question: string) => Promise<string>) | undefined;
  /** Starts to read lines from the terminal. Missing if there is none. */
  readonly openPrompt?: (() => LinePrompt) | undefined;
}

/** The streams, environment and signals of this process. */
export function processIo(source: SignalSource = process): Io {
  return {
    out: process.stdout,
    err: process.stderr,
    note: (line) => void process.stderr.write(`${line}\n`),
    readInput: async () => decodeText(await buffer(process.stdin)),
    readBytes: () => buffer(process.stdin),
    readParts: () => process.stdin,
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

/** Asks on the terminal. @throws CommandError with `refusal` unless the answer is yes */
export async function confirm(question: string, refusal: string, io: Io): Promise<void> {
  const prompt = io.openPrompt?.();
  if (prompt === undefined) throw usageError('There is no terminal to ask on.', 'If you agree, add --yes.');
  try {
    io.err.write(`${question}\n`);
    if (!/^y(es)?$/i.test((await prompt.ask())?.line.trim() ?? '')) throw failed(refusal);
  } finally {
    prompt.close();
  }
}
