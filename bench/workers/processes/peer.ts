/** A worker that computes in its own process instead of a child, so that one quota covers it. Its parent sends a PeerConfig. */
import { once } from 'node:events';
import { systemClock } from '../../../src/lib/base/index.ts';
import { TaskRunner } from '../../../src/ml/learning/compute.ts';
import { readTaskSetup, type WorkerTask } from '../../../src/ml/learning/index.ts';
import type { WorkerInvitation } from '../../../src/network/membership/index.ts';
import { PROBATION_TASKS } from '../../../src/validator/workers/plan.ts';
import { runWorker, WorkerError } from '../../../src/worker/index.ts';
import { SLOW_LINK, slowDown } from '../../models/slow-link.ts';
import { CHEATS, resultOf } from '../cheats.ts';

export interface PeerConfig {
  readonly invitation: WorkerInvitation;
  readonly folder: string;
  readonly isSlow: boolean;
  /** A name in CHEATS. The worker is honest on probation. */
  readonly cheat: string | undefined;
}

process.once('disconnect', () => process.exit(0));
const [config] = (await once(process, 'message')) as [PeerConfig];
const cheat = CHEATS[config.cheat ?? ''];
if (config.isSlow) slowDown(SLOW_LINK);

await runWorker({
  ...config,
  release: 'bench',
  limits: { cpus: 2, memory: 2 ** 31, disk: 2 ** 32 },
  env: process.env,
  clock: systemClock,
  random: Math.random,
  signal: new AbortController().signal,
  onEvent: (event) => 'message' in event && cheat === undefined && console.error(event.message),
  async startProcess({ setup, base }) {
    const runner = await TaskRunner.create({ setup, base, log: () => undefined });
    const { weights } = readTaskSetup(setup);
    let tasks = 0;
    let previous: WorkerTask | undefined;
    return {
      backend: runner.backend,
      maxStartBytes: runner.maxStartBytes,
      async compute(task) {
        const other = previous ?? task;
        previous = task;
        if (cheat === undefined || ++tasks <= PROBATION_TASKS) return runner.compute(task);
        return resultOf(cheat, { task, other, runner, weights }) ?? new Promise(() => undefined);
      },
      close: async () => runner.close(),
    };
  },
}).catch((error: unknown) => {
  if (cheat === undefined || !(error instanceof WorkerError)) throw error;
});
