/** The worker for the stages of pipelines: runs a StageEngine. stage-thread.ts starts it; nothing imports it. */

import { workerData } from 'node:worker_threads';
import { oneAtATime } from '../../../lib/base/index.ts';
import { notify, serve } from '../../../lib/threads/index.ts';
import type { LearnerLog } from '../../learning/index.ts';
import { inferenceExecutors } from '../pretrained/executors.ts';
import type { StageCommand, StageNotice, StageWorkerOptions } from './protocol.ts';
import { StageEngine } from './stage-engine.ts';

const log: LearnerLog = (...entry) => notify<StageNotice>(entry);
const executors = inferenceExecutors((workerData as StageWorkerOptions).backend, log);
const engine = new StageEngine(() => executors(false), { now: () => performance.now(), soon: setImmediate });
const inTurn = oneAtATime();
serve((command: StageCommand) =>
  command.kind === 'call' ? engine.handle(command) : inTurn(() => engine.handle(command)),
);
