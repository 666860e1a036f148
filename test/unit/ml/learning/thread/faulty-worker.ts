/** The training worker, in which `predict([[name]])` runs one of these instead. */
import { Engine } from '../../../../../src/ml/learning/thread/engine.ts';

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
Engine.prototype.predict = (instances) => [[Number(ACTS[String(instances)]?.())]];
await import('../../../../../src/ml/learning/thread/worker.ts');
