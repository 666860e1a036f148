/**
 * The child process of task-process.ts; nothing imports it. Tasks run in a second thread, so that this one can always watch the memory,
 * and notice the end of the parent.
 */
import { readFileSync } from 'node:fs';
import { flushCompileCache } from 'node:module';
import { toWire } from '../lib/threads/index.ts';
import { type LearnerLog, startTaskThread, type TaskThread } from '../ml/learning/index.ts';
import { processCpuMs } from './cpu-budget.ts';
import type { ChildCommand, ChildNotice } from './task-process.ts';

const WATCH_MS = 50;
const REPORT_MS = 1000;

/** `process.exit` would wait for a native call. */
const end = (): void => void process.kill(process.pid, 'SIGKILL');
const send = (message: object): void => void process.send?.(message, (error: Error | null) => error && end());
const notify = (notice: ChildNotice): void => send({ notice });

let thread: TaskThread;
let maxBytes = Number.POSITIVE_INFINITY;
let reportedMs = 0;

function reportCpu(): void {
  const ms = processCpuMs();
  notify({ kind: 'cpu', ms: ms - reportedMs });
  reportedMs = ms;
}

/** Weights that are mapped twice count twice in the resident size, but once in this one, which is slower to read. */
function proportionalBytes(): number {
  try {
    return 1024 * Number(/^Pss: +(\d+)/m.exec(readFileSync('/proc/self/smaps_rollup', 'utf8'))?.[1]);
  } catch {
    return process.memoryUsage.rss(); // not Linux
  }
}

function watchMemory(): void {
  if (process.memoryUsage.rss() > maxBytes && proportionalBytes() > maxBytes) notify({ kind: 'memory' });
}

const log: LearnerLog = (level, message, fields) => {
  if (level === 'warn') notify({ kind: 'warning', message: fields?.why ? `${message}: ${fields.why}` : message });
};

async function handle(command: ChildCommand): Promise<unknown> {
  maxBytes = command.maxBytes;
  if (command.kind === 'compute') return thread.compute(command.task);
  thread = await startTaskThread({ ...command.options, log }, new AbortController().signal);
  // Node would do this at a regular exit.
  flushCompileCache();
  return { backend: thread.backend, maxStartBytes: thread.maxStartBytes };
}

process.on('message', async ({ id, request }: { readonly id: number; readonly request: ChildCommand }) => {
  const answer = await handle(request).then(
    (result) => ({ result }),
    (error: unknown) => ({ error: toWire(error) }),
  );
  reportCpu();
  send({ id, ...answer });
});
process.on('disconnect', end);
// Terminals and service managers signal the whole group. The parent would take that for a crash.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => undefined);
setInterval(watchMemory, WATCH_MS);
setInterval(reportCpu, REPORT_MS);
