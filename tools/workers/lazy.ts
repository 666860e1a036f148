/** lazy.ts INVITATION: a worker that passes its probation, and then sends its last result again instead of computing. */
import { readFile } from 'node:fs/promises';
import { releaseVersion } from '../../src/client/folders.ts';
import { systemClock } from '../../src/lib/base/index.ts';
import { parseWorkerInvitation } from '../../src/network/membership/index.ts';
import { runWorker, WorkerError } from '../../src/worker/index.ts';
import { startTaskProcess } from '../../src/worker/task-process.ts';
import type { TaskProcess, TaskProcessOptions } from '../../src/worker/types.ts';

let isTrusted = false;

async function startProcess(options: TaskProcessOptions): Promise<TaskProcess> {
  const honest = await startTaskProcess(options);
  let result: Uint8Array | undefined;
  return {
    backend: honest.backend,
    maxStartBytes: honest.maxStartBytes,
    close: () => honest.close(),
    async compute(task, timeoutMs) {
      if (!isTrusted || result === undefined) result = await honest.compute(task, timeoutMs);
      return result;
    },
  };
}

const stop = new AbortController();
process.once('SIGTERM', () => stop.abort());
await runWorker({
  invitation: parseWorkerInvitation(await readFile(process.argv[2] ?? '', 'utf8')),
  release: releaseVersion(),
  folder: process.cwd(),
  limits: { cpus: 1, memory: 2 ** 30, disk: 2 ** 30 },
  env: process.env,
  clock: systemClock,
  random: Math.random,
  signal: stop.signal,
  startProcess,
  onEvent(event) {
    isTrusted ||= event.kind === 'task' && event.outcome === 'accepted';
  },
}).catch((error: unknown) => {
  if (!(error instanceof WorkerError)) throw error;
  process.stderr.write(`${error.message}\n`);
  process.exitCode = 1;
});
