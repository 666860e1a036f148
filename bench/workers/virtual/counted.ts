/** A host's learner and a worker's runner in this thread, with counts of the tokens that they compute. */
import { loraSettingsOf, TrainingSpec } from '../../../src/api/index.ts';
import { TaskRunner } from '../../../src/ml/learning/compute.ts';
import type { WorkerTask } from '../../../src/ml/learning/index.ts';
import { readBatches } from '../../../src/ml/learning/rounds/task-format.ts';
import type { Engine } from '../../../src/ml/learning/thread/engine.ts';
import { LoraModel } from '../../../src/ml/learning/thread/lora/lora-model.ts';
import { prepare } from '../../../src/ml/learning/thread/prepare.ts';
import { engineOf, log, type Workload } from '../workloads.ts';

export interface Counted extends Disposable {
  readonly engine: Engine;
  readonly runner: TaskRunner;
  /** Of the engine, so far. */
  readonly tokens: { readonly trained: number; readonly evaluated: number };
  readonly batchSize: number;
  readonly localSteps: number;
}

export async function countedOf(workload: Workload, seed: number): Promise<Counted> {
  let tokens: Counted['tokens'] | undefined;
  const engine = await engineOf(workload, seed, undefined, async (...given) => {
    const prepared = await prepare(...given);
    if (prepared.compiled instanceof LoraModel) tokens = prepared.compiled.tokens;
    return prepared;
  });
  if (tokens === undefined) throw new TypeError('Only the tokens of LoRA are counted.');
  const runner = await TaskRunner.create({ setup: engine.taskSetup().bytes, base: workload.base, threads: 1, log });
  const { batchSize, localSteps } = loraSettingsOf(TrainingSpec.parse(workload.spec));
  return {
    engine,
    runner,
    tokens,
    batchSize,
    localSteps,
    [Symbol.dispose]() {
      runner.close();
      engine.dispose();
    },
  };
}

/** The last token of a row is only a label. */
export function workOf({ batches }: WorkerTask): { readonly steps: number; readonly tokens: number } {
  const { steps, lengths } = readBatches(batches);
  return { steps, tokens: lengths.reduce((sum, length) => sum + length - 1, 0) };
}
