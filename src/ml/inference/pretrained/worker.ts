/** The worker for pretrained models: runs PretrainedJobs. thread.ts starts it; nothing imports it. */

import { freemem } from 'node:os';
import { workerData } from 'node:worker_threads';
import { notify, serve, usedBytes } from '../../../lib/threads/index.ts';
import type { LearnerLog } from '../../learning/index.ts';
import { inferenceExecutors } from './executors.ts';
import { PretrainedJobs } from './jobs.ts';
import type { Command, Notice, PretrainedWorkerOptions } from './protocol.ts';

const { backend, memoryLimit } = workerData as PretrainedWorkerOptions;
const send = notify<Notice>;
const log: LearnerLog = (...entry) => send({ kind: 'log', entry });
const jobs = new PretrainedJobs({
  executor: inferenceExecutors(backend, log),
  memoryLimit,
  usedBytes,
  // Other systems count cached files as used.
  freeBytes: process.platform === 'linux' ? freemem : undefined,
  now: () => performance.now(),
  send,
});
// In a worker, `exit` ends only the thread.
serve((command: Command) =>
  command.kind === 'close' ? jobs.close().then(() => process.exit()) : jobs.handle(command),
);
