/** Reads the log of a container through the API server, line by line. */

import { failed } from '../../client/errors.ts';
import { readBytes, refusalOf } from '../../client/pod/exchange.ts';
import type { Transport } from '../../lib/kube/index.ts';

/** The container whose log is read, and which part of it. */
export interface LogRequest {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  /** Stream new lines until the container ends. */
  readonly follow?: boolean;
  /** Read the log from before the container's last restart. */
  readonly previous?: boolean | undefined;
  /** Number of lines to read from the end. */
  readonly tail?: number | undefined;
  /** Maximum age of the lines, in seconds. */
  readonly sinceSeconds?: number | undefined;
  /** Only lines from this second on, RFC 3339. */
  readonly sinceTime?: string | undefined;
}

/** A line with the time at which the container wrote it. */
export interface LogLine {
  /** Nanoseconds since the epoch. */
  readonly at: bigint;
  readonly text: string;
}

/** A longer line is cut into pieces of this many characters. */
const MAX_LINE = 1024 * 1024;
const MAX_ERROR_BYTES = 64 * 1024;

/** @throws CommandError if the API server refuses, for example because the container has not started yet */
export async function* readLines(
  transport: Transport,
  request: LogRequest,
  signal: AbortSignal,
): AsyncGenerator<LogLine, void> {
  const { status, body } = await transport.request({
    method: 'GET',
    path: pathOf(request),
    headers: { accept: '*/*' },
    signal,
    streaming: true,
  });
  if (status !== 200) throw failed(`${request.pod}: ${refusalOf(status, await readBytes(body, MAX_ERROR_BYTES))}`);
  const decoder = new TextDecoder();
  let rest = '';
  let at = 0n;
  for await (const bytes of body) {
    const lines = (rest + decoder.decode(bytes, { stream: true })).split('\n');
    rest = lines.pop() ?? '';
    if (rest.length > MAX_LINE) lines.push(rest.slice(0, MAX_LINE));
    if (rest.length > MAX_LINE) rest = rest.slice(MAX_LINE);
    for (const line of lines) {
      const read = lineOf(line, at);
      at = read.at;
      yield read;
    }
  }
  if (rest !== '') yield lineOf(rest, at);
}

function pathOf({ namespace, pod, container, follow, previous, tail, sinceSeconds, sinceTime }: LogRequest): string {
  const query = new URLSearchParams({ container, timestamps: 'true' });
  if (follow === true) query.set('follow', 'true');
  if (previous === true) query.set('previous', 'true');
  if (tail !== undefined) query.set('tailLines', String(tail));
  if (sinceSeconds !== undefined) query.set('sinceSeconds', String(Math.ceil(sinceSeconds)));
  if (sinceTime !== undefined) query.set('sinceTime', sinceTime);
  return `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods/${encodeURIComponent(pod)}/log?${query}`;
}

/** Splits off the time that the API server puts before each line. A line without one has that of the line before. */
function lineOf(line: string, before: bigint): LogLine {
  const [all = '', seconds = '', fraction = '', zone = ''] =
    /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?(Z|[+-]\d\d:\d\d) ?/.exec(line) ?? [];
  if (all === '') return { at: before, text: line };
  const at = BigInt(Date.parse(seconds + zone)) * 1_000_000n + BigInt(fraction.padEnd(9, '0'));
  return { at, text: line.slice(all.length) };
}
