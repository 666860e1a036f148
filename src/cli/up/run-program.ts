/**
 * Runs other programs and the scripts in `tools/`: stdout is the result, stderr is progress. If a program fails, its last
 * lines on stderr become the error message.
 */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { failed } from '../../client/errors.ts';
import type { Io } from '../io.ts';

const keptLines = 40;
const MAX_OUTPUT_LENGTH = 64 * 1024 * 1024;

/** How to run a program. */
export interface ToolOptions {
  readonly folder: string;
  readonly env: Io['env'];
  /** Ends the program with SIGTERM. */
  readonly signal: AbortSignal;
  /** Called for each line of stderr. */
  readonly say?: (line: string) => void;
  /** Written to stdin. */
  readonly input?: string;
}

/** The same options without progress output. */
export const quiet = ({ say: _, ...options }: ToolOptions): ToolOptions => options;

/** How a program ended. */
export interface ToolResult {
  readonly code: number;
  /** stdout, trimmed. */
  readonly result: string;
  /** The last lines of stderr. */
  readonly stderr: readonly string[];
}

/** Runs a program and returns its exit code and output. Rejects only if it cannot be started, or on abort. */
export async function tryTool(command: readonly string[], options: ToolOptions): Promise<ToolResult> {
  const [program = '', ...words] = command;
  options.signal.throwIfAborted();
  const child = spawn(program, words, {
    cwd: options.folder,
    env: { ...options.env },
    stdio: ['pipe', 'pipe', 'pipe'],
  });
  const stop = (): void => void child.kill('SIGTERM');
  options.signal.addEventListener('abort', stop, { once: true });
  try {
    const stderr: string[] = [];
    const lines = createInterface({ input: child.stderr });
    lines.on('line', (line) => {
      if (line.trim() === '') return;
      stderr.push(line);
      if (stderr.length > keptLines) stderr.shift();
      options.say?.(line.trim());
    });
    const parts: string[] = [];
    let size = 0;
    child.stdout.setEncoding('utf8');
    child.stdout.on('data', (text: string) => {
      size += text.length;
      if (size <= MAX_OUTPUT_LENGTH) parts.push(text);
    });
    child.stdin.on('error', () => undefined); // A program may end without reading its input.
    child.stdin.end(options.input ?? '');
    const code = await new Promise<number>((resolve, reject) => {
      child.on('error', reject);
      child.on('close', (exit) => resolve(exit ?? 1));
    });
    options.signal.throwIfAborted();
    return { code, result: parts.join('').trim(), stderr };
  } catch (error) {
    if (options.signal.aborted) throw options.signal.reason;
    throw failed(`${program} could not be started.`, `Check that ${program} is installed and executable.`, error);
  } finally {
    options.signal.removeEventListener('abort', stop);
  }
}

/** Runs a program and returns its stdout. @throws CommandError with its last lines on stderr if it fails */
export async function tool(command: readonly string[], options: ToolOptions): Promise<string> {
  const end = await tryTool(command, options);
  if (end.code === 0) return end.result;
  const [program = '', ...words] = command;
  const name = `${program.split('/').pop()} ${words.slice(0, 3).join(' ')}`.trim();
  const why = end.stderr.slice(-12).join('\n  ');
  throw failed(`${name} failed with exit code ${end.code}${why === '' ? '.' : `:\n  ${why}`}`);
}
