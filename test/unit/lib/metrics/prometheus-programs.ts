import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { missing } from '../../../missing-program.ts';

/** The folder with prometheus and promtool, or the reason why they are missing. */
export type Programs = { readonly folder: string } | { readonly why: string };

/** Finds both with tools/prometheus.sh, which fetches them if they are not on PATH. */
export async function findPrometheus(): Promise<Programs> {
  try {
    const { stdout } = await promisify(execFile)('tools/prometheus.sh', { timeout: 600_000 });
    return { folder: stdout.trim() };
  } catch (cause) {
    return { why: missing(cause instanceof Error ? cause.message : String(cause)) };
  }
}

/** Runs promtool. @returns its exit status, and all that it wrote */
export async function promtool(
  folder: string,
  args: readonly string[],
  input = '',
): Promise<{ readonly status: number; readonly output: string }> {
  const child = spawn(`${folder}/promtool`, args);
  child.stdin.end(input);
  const [out, errors, [status]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  return { status, output: `${out}${errors}` };
}
