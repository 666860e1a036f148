import { onTestFinished } from 'vitest';
import type { RoundOutcome, RoundPlan, WorkerTask } from '../../../../../src/ml/learning/rounds/types.ts';
import { TaskRunner } from '../../../../../src/ml/learning/runner/task-runner.ts';
import type { TaskRunnerOptions } from '../../../../../src/ml/learning/runner/task-thread.ts';
import type { Engine } from '../../../../../src/ml/learning/thread/engine.ts';
import { digitsSpec, engine } from '../fleet.ts';

export async function digitsHost(changes: Parameters<typeof digitsSpec>[0] = {}): Promise<Engine> {
  const spec = digitsSpec({ data: { split: { validationRows: 200 } }, ...changes });
  const host = await engine({ spec, partition: { index: 0, of: 1 } });
  onTestFinished(() => host.dispose());
  return host;
}

export async function runnerOf(host: Engine, options: Partial<TaskRunnerOptions> = {}): Promise<TaskRunner> {
  const runner = await TaskRunner.create({ setup: host.taskSetup().bytes, log: () => {}, ...options });
  onTestFinished(() => runner.close());
  return runner;
}

export const taskOf = (host: Engine, share = 1): WorkerTask =>
  host.openRound({ updates: 1, shares: [share] })!.tasks[0]!;

export function playRound(host: Engine, plan: RoundPlan, compute: (task: WorkerTask) => Uint8Array): RoundOutcome {
  const { updates, tasks } = host.openRound(plan)!;
  for (let nth = 0; nth < updates; nth++) host.update();
  return host.closeRound(tasks.map((one, task) => ({ task, result: compute(one) })));
}
