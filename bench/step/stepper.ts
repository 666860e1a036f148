import { ModelSpec } from '../../src/api/index.ts';
import { CompiledModel } from '../../src/ml/learning/runtime/compiled-model.ts';
import { loadBackend } from '../../src/ml/learning/runtime/tensorflow/backend.ts';
import { buildModel } from '../../src/ml/learning/runtime/tensorflow/build-model.ts';
import { taskOf } from '../../src/ml/learning/task/tasks.ts';
import type { Task } from './python-peer.ts';

export const ROWS = 32;
export const CLASSES = 10;

export const layer = (class_name: string, config: object = {}) => ({ class_name, config });

/** A function that trains a model as a validator for the steps of a task, and returns the steps per second of CPU time. */
export async function stepper({ columns, steps }: Task, layers: readonly object[]): Promise<() => number> {
  const spec = ModelSpec.parse({
    architecture: { layers },
    data: { source: { builtin: 'digits' }, classes: CLASSES },
    learning: { batchSize: ROWS, optimizer: { learningRate: '0.1', momentum: '0' } },
  });
  const backend = await loadBackend('wasm', () => undefined);
  const model = await buildModel(
    backend,
    spec.architecture,
    { columns },
    taskOf({ architecture: spec.architecture, classes: CLASSES }),
    1,
  );
  const network = new CompiledModel(
    backend,
    model,
    spec,
    columns,
    taskOf({ architecture: spec.architecture, classes: CLASSES }),
  );
  const features = Float32Array.from({ length: ROWS * columns }, Math.random);
  const labels = Int32Array.from({ length: ROWS }, (_, i) => i % CLASSES);
  return () => {
    const before = process.cpuUsage();
    for (let age = 1; age <= steps; age++) network.step(features, labels, age);
    const { user, system } = process.cpuUsage(before);
    return (steps * 1e6) / (user + system);
  };
}
