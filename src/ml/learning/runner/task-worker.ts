/** The thread of task-thread.ts; nothing imports it. */
import { notify, serve } from '../../../lib/threads/index.ts';
import { collectGarbage } from '../thread/free-memory.ts';
import { TaskRunner } from './task-runner.ts';
import type { TaskCommand, TaskNotice } from './task-thread.ts';

const SIGN_OF_LIFE_MS = 30_000;

let runner: TaskRunner;
let notifiedAt = performance.now();

function onBatch(): void {
  if (performance.now() - notifiedAt < SIGN_OF_LIFE_MS) return;
  notifiedAt = performance.now();
  notify<TaskNotice>({});
}

serve(async (command: TaskCommand) => {
  if (command.kind === 'start') {
    runner = await TaskRunner.create({ ...command.options, onBatch, log: (...log) => notify<TaskNotice>({ log }) });
    return { backend: runner.backend, maxStartBytes: runner.maxStartBytes };
  }
  try {
    if (command.kind === 'examine') return runner.examine(command.task, command.result, command.seed);
    return command.kind === 'compute' ? runner.compute(command.task) : runner.replay(command.task, command.result);
  } finally {
    collectGarbage(runner.maxStartBytes);
  }
});
