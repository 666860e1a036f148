/** The training worker, in which `predict([[name]])` runs one of these instead. */
import { FEATURES } from '../../../../../src/ml/learning/thread/features/list.ts';

const core = await import('@tensorflow/tfjs-core');
const ACTS: Readonly<Record<string, () => unknown>> = {
  tensors: () => core.memory().numTensors,
  hangs: () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0),
  traps() {
    throw Object.assign(new Error('memory access out of bounds'), { name: 'RuntimeError' });
  },
  'fills the heap'() {
    for (const kept = []; ; ) kept.push(Array(10_000).fill(0.5));
  },
  /** Seems to take three seconds of CPU time. */
  toils() {
    const usage = process.threadCpuUsage;
    process.threadCpuUsage = () => ({ ...usage(), user: usage().user + 3e6 });
  },
};
const predict = (instances: unknown) => [[Number(ACTS[String(instances)]?.())]];
const predictions = FEATURES.find(({ operations }) => 'predict' in operations)!;
Object.assign(predictions, { load: async () => () => ({ handlers: () => ({ predict }) }) });
await import('../../../../../src/ml/learning/thread/worker.ts');
