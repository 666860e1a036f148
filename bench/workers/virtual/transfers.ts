/** Measures what it costs to move tasks and results: a real host and real links on loopback, with nothing to compute. */

import { fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { systemClock } from '../../../src/lib/base/index.ts';
import { widenHeap } from '../../../src/lib/threads/index.ts';
import { generateIdentity } from '../../../src/network/membership/index.ts';
import { listenForWorkers, setupDigest } from '../../../src/network/overlay/index.ts';
import { PROBATION_TASKS } from '../../../src/validator/workers/plan.ts';
import type { Prepared } from '../../../src/validator/workers/training.ts';
import { processCpuMs } from '../../../src/worker/cpu-budget.ts';
import { SILENT, startHost } from './hosting.ts';
import type { IdleWorkers } from './idle-workers.ts';

const WORKERS = 8;
/** About as many as in a run, so that the time of the compiler counts as it does there. */
const TASKS = 640;

export interface TaskBytes {
  readonly start: number;
  readonly batches: number;
  readonly result: number;
}

/** @returns the CPU time of all threads for a task and its result, in milliseconds */
export async function measureTransfers(bytes: TaskBytes): Promise<{ readonly host: number; readonly worker: number }> {
  await using stack = new AsyncDisposableStack();
  const self = await generateIdentity();
  const workers = await Promise.all(Array.from({ length: WORKERS }, generateIdentity));
  const host = startHost({
    self: self.peerId,
    workers: workers.map(({ peerId }) => peerId),
    prepared: withoutComputing(bytes),
    clock: systemClock,
    seed: 1,
  });
  stack.defer(() => host.close());
  const listener = stack.use(
    await listenForWorkers({
      identity: self.key,
      listen: '/ip4/127.0.0.1/tcp/0',
      isInvited: () => true,
      join: (peer, { session }, disconnect) => host.join(peer, session, disconnect),
      clock: systemClock,
      log: SILENT,
    }),
  );
  const child = stack.adopt(
    fork(join(import.meta.dirname, 'idle-workers.ts'), { serialization: 'advanced' }),
    (one) => void one.kill('SIGKILL'),
  );
  const config: IdleWorkers = {
    identities: workers.map(({ key }) => key),
    address: listener.addresses[0]?.split('/p2p/')[0] ?? '',
    host: self.peerId,
    resultBytes: bytes.result,
  };
  const cpuOfWorkers = async (message: IdleWorkers | 'cpu'): Promise<number> => {
    child.send(message);
    const [ms] = (await once(child, 'message')) as [number];
    return ms;
  };
  const before = { worker: await cpuOfWorkers(config), host: processCpuMs() };
  const done = (): number => host.book.total.tasks + host.book.total.late + WORKERS * PROBATION_TASKS;
  while (done() < TASKS) {
    await host.update(() => sleep(100, { age: 0, loss: 0 }));
    // A validator does this after each update.
    widenHeap();
  }
  return {
    host: (processCpuMs() - before.host) / done(),
    worker: ((await cpuOfWorkers('cpu')) - before.worker) / done(),
  };
}

function withoutComputing(sizes: TaskBytes): Prepared {
  const bytes = new Uint8Array(1);
  return {
    stepsPerUpdate: 1000,
    batchSize: 1,
    setup: { message: { kind: 'setup', bytes, digest: setupDigest({ bytes }) }, resultBytes: sizes.result },
    replayer: { replay: async () => ({ verdict: 'passed', distance: 0 }), close: async () => undefined },
    learner: {
      async openRound({ shares }) {
        const start = new Uint8Array(sizes.start);
        const tasks = shares.map((share) => ({
          share,
          rows: 1,
          steps: 1,
          start,
          batches: new Uint8Array(sizes.batches),
        }));
        return { updates: 1, tasks };
      },
      closeRound: async () => ({ isApplied: true, refused: [] }),
      clearMomentum: async () => undefined,
    },
  };
}
