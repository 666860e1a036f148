/** `murmur worker run` as a process. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { type End, eventually } from '../../scenario/cluster.ts';

const MAIN = join(import.meta.dirname, '../../../src/cli/main.ts');

export interface Lender {
  readonly pid: number;
  readonly ended: Promise<End>;
  /** Waits for a text after the one that was last waited for. */
  says(text: string, seconds?: number): Promise<void>;
  stop(signal?: NodeJS.Signals): Promise<End>;
}

export interface LenderOptions {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly input?: Uint8Array;
  /** Default: the program of this checkout. */
  readonly main?: string;
  /** A command that runs the rest of its line. */
  readonly through?: readonly string[];
}

export function startLender(
  words: readonly string[],
  { env, input, through = [], main = MAIN }: LenderOptions,
): Lender {
  return lenderOf([...through, process.execPath, main, 'worker', 'run', ...words], { env, ...(input && { input }) });
}

/** Starts any command that runs a worker. */
export function lenderOf(
  [program = '', ...rest]: readonly string[],
  { env, input }: Pick<LenderOptions, 'env' | 'input'>,
): Lender {
  const child = spawn(program, rest, { env });
  child.stdin.end(input);
  const output = { out: '', err: '' };
  child.stdout.on('data', (text) => Object.assign(output, { out: output.out + text }));
  child.stderr.on('data', (text) => Object.assign(output, { err: output.err + text }));
  const ended = once(child, 'close').then(([code]): End => ({ code, ...output }));
  const stop = (signal: NodeJS.Signals = 'SIGINT'): Promise<End> => {
    child.kill(signal);
    return ended;
  };
  onTestFinished(async () => {
    child.kill('SIGCONT');
    await stop();
  });
  let seen = 0;
  const says = async (text: string, seconds = 30): Promise<void> => {
    const hasSaid = (): boolean => output.err.includes(text, seen);
    await eventually(text, seconds, async () => hasSaid() || child.stderr.closed).catch(() => undefined);
    if (!hasSaid()) throw new Error(`The worker has not said "${text}", but:\n${output.err}`);
    seen = output.err.indexOf(text, seen) + text.length;
  };
  return { pid: child.pid!, ended, says, stop };
}
