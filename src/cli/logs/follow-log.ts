/** Follows the log of a validator, also when its pod is replaced. */
import type { Transport } from '../../lib/kube/index.ts';
import type { Io } from '../io.ts';
import { type LogLine, type LogRequest, readLines } from './read-lines.ts';

/** Delay before a log is opened again: the pod may be gone, starting, or on a node that does not answer. */
const RETRY_MS = 1000;

/** How far a log was read: the time of the last line, and how many lines have this time. */
export interface Position {
  readonly at: bigint;
  readonly lines: number;
}

/** The position after one more line. */
export const after = (position: Position | undefined, { at }: LogLine): Position => ({
  at,
  lines: position?.at === at ? position.lines + 1 : 1,
});

/** Yields the lines after a position until the signal is aborted. */
export async function* followLog(
  transport: Transport,
  request: LogRequest,
  start: Position,
  { wait, signal }: Pick<Io, 'wait' | 'signal'>,
): AsyncGenerator<LogLine, void> {
  let position = start;
  while (!signal.aborted) {
    // The API server compares whole seconds only, so lines that were read before come again.
    const sinceTime = new Date(Number(position.at / 1_000_000n)).toISOString().replace(/\.\d+Z$/, 'Z');
    const { at, lines } = position;
    let again = 0;
    try {
      for await (const line of readLines(transport, { ...request, follow: true, sinceTime }, signal)) {
        if (line.at < at || (line.at === at && again++ < lines)) continue;
        position = after(position, line);
        yield line;
      }
    } catch {
      // The loop retries. `murmur status` says why a validator does not run.
    }
    await wait(RETRY_MS, signal).catch(() => undefined);
  }
}
