import { parentPort, workerData } from 'node:worker_threads';
import { toWire } from '../../learning/compute.ts';
import type { LearnerLog } from '../../learning/index.ts';
import { StageError } from '../../pipeline/index.ts';
import { inferenceExecutors } from '../pretrained/executors.ts';
import type { StageCommand, StageNotice, StageWorkerOptions } from './protocol.ts';
import { StageEngine } from './stage-engine.ts';

/** The worker for the stages of pipelines: runs a StageEngine. stage-thread.ts starts it; nothing imports it. */
const port = parentPort;
if (port === null) throw new Error('worker.ts runs as a worker thread only: use StageThread.');

const send = (notice: StageNotice): void => port.postMessage(notice);
const log: LearnerLog = (...entry) => send({ kind: 'log', entry });
const executors = inferenceExecutors((workerData as StageWorkerOptions).backend, log);
const engine = new StageEngine(
  () => executors(false),
  () => performance.now(),
);
let last = Promise.resolve();
port.on('message', (command: StageCommand) => {
  last = last
    .then(() => engine.handle(command))
    .then(
      (answer) => send({ kind: 'done', answer }),
      (error: unknown) =>
        send({ kind: 'failed', error: toWire(error), code: error instanceof StageError ? error.code : 'failed' }),
    );
});
