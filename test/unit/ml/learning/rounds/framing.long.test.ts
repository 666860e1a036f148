/** A host crafts tasks on which the executor of an honest worker differs from that of the validators. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import type { WorkerTask } from '../../../../../src/ml/learning/index.ts';
import {
  isFiniteResult,
  readBatches,
  readStart,
  writeBatches,
  writeStart,
} from '../../../../../src/ml/learning/rounds/task-format.ts';
import type { TaskRunner } from '../../../../../src/ml/learning/runner/task-runner.ts';
import { simdRuntime } from '../../../../../src/ml/learning/runtime/simd-runtime.ts';
import type { Engine } from '../../../../../src/ml/learning/thread/engine.ts';
import { loraEngine, modelFolder } from '../lora/engines.ts';
import { digitsHost, runnerOf, taskOf } from './hosts.ts';

const cache = mkdtempSync(join(tmpdir(), 'framing-'));
afterAll(() => rmSync(cache, { recursive: true }));

type Change = (value: number, at: number) => number;
const same: Change = (value) => value;
const WEIGHTS: Record<string, Change> = {
  usual: same,
  zero: () => 0,
  equal: () => 0.05,
  tiny: (value) => value * 1e-39,
  large: (value) => value * 30,
  huge: (value) => value * 1e6,
};
const ROWS: Record<string, { features?: Change; labels?: Change }> = {
  usual: {},
  zero: { features: () => 0 },
  equal: { features: () => 1 },
  fractional: { features: (value) => value * 0.37 },
  large: { features: (value) => value * 1e4 },
  huge: { features: (value) => value * 1e22 },
  overflowing: { features: (value) => value * 1e37 },
  cancelling: { features: () => 1, labels: (value, at) => [1e12, value, value, -1e12][at % 4]! },
};

function* craftedTasks(host: Engine): Generator<readonly [string, WorkerTask]> {
  const task = taskOf(host);
  const [start, batches] = [readStart(task.start, host.taskSetup().resultBytes / 2), readBatches(task.batches)];
  for (const [weights, change] of Object.entries(WEIGHTS))
    for (const [rows, { features = same, labels = same }] of Object.entries(ROWS))
      yield [
        `${weights} weights, ${rows} rows`,
        {
          start: writeStart({ ...start, weights: start.weights.map(change) }),
          batches: writeBatches({
            ...batches,
            features: batches.features.map(features),
            labels: batches.labels.map(labels),
          }),
        },
      ];
  for (const mean of [1e-40, 1, 1e30])
    for (const square of [0, 1e-40, 1e38]) {
      const moments = new Float32Array(2 * start.weights.length).fill(mean).fill(square, start.weights.length);
      const optimizer = Buffer.concat([new Uint8Array(8), new Uint8Array(moments.buffer)]);
      yield [`moments ${mean} and ${square}`, { ...task, start: writeStart({ ...start, optimizer }) }];
    }
  for (const velocity of [1e-40, 1e8, 3e17, 1e18, 1e30]) {
    const optimizer = new Uint8Array(start.weights.map(() => velocity).buffer);
    yield [`the velocity ${velocity}`, { ...task, start: writeStart({ ...start, optimizer }) }];
  }
  const powers = new Uint8Array(Float64Array.of(0.999, 0.5).buffer);
  const optimizer = Buffer.concat([powers, new Uint8Array(8 * start.weights.length)]);
  yield ['powers of two different steps', { ...task, start: writeStart({ ...start, optimizer }) }];
}

function expectFairness(host: Engine, one: TaskRunner, other: TaskRunner): void {
  host.update();
  const framed: string[] = [];
  let examined = 0;
  for (const [name, task] of craftedTasks(host))
    for (const [worker, validator] of [
      [one, other],
      [other, one],
    ] as const) {
      try {
        const result = worker.compute(task);
        if (!isFiniteResult(result)) framed.push(`${name}: not finite`);
        const { verdict, distance } = validator.examine(task, result, 1);
        examined++;
        if (verdict === 'forged') framed.push(`${name}: ${distance}`);
      } catch {
        // Either may refuse the task.
      }
    }
  expect(framed).toEqual([]);
  expect(examined).toBeGreaterThan(10);
  for (const byte of [0, 255]) {
    const forged = new Uint8Array(host.taskSetup().resultBytes).fill(byte);
    expect(one.examine(taskOf(host), forged, 1)).toMatchObject({ verdict: 'forged' });
  }
}

const learning = { batchSize: 4, localSteps: 2, optimizer: { name: 'adam', learningRate: '0.003' } };
const MODELS = Object.entries({
  'a regression': { task: 'regression', learning },
  'a classifier': { learning },
  SGD: { learning: { batchSize: 4, localSteps: 2 } },
  convolutions: {
    learning,
    architecture: { preset: 'cnn' },
    data: { shape: [8, 8, 1], split: { validationRows: 50 } },
  },
});

it.each(MODELS)('only forgers are convicted with %s', async (_name, changes) => {
  const host = await digitsHost(changes);
  const simd = await runnerOf(host);
  // As with native TensorFlow.
  using _spy = vi.spyOn(simdRuntime, 'createTrainer').mockReturnValue(undefined);
  expectFairness(host, simd, await runnerOf(host));
});

it('only forgers are convicted with LoRA', async () => {
  const host = await loraEngine('llama', cache, {});
  onTestFinished(() => host.dispose());
  const base = { cid: 'llama', folder: modelFolder('llama'), cache };
  expectFairness(host, await runnerOf(host, { base }), await runnerOf(host, { base, backend: 'wasm' }));
});

it('steps that one runtime rounds away convict nobody', async () => {
  const optimizer = { momentum: '0', decaySteps: 1 };
  const host = await digitsHost({ architecture: { preset: 'logistic' }, learning: { localSteps: 100, optimizer } });
  const simd = await runnerOf(host);
  using _spy = vi.spyOn(simdRuntime, 'createTrainer').mockReturnValue(undefined);
  const [other, task] = [await runnerOf(host), taskOf(host, 4)];
  const [start, rows] = [readStart(task.start, host.taskSetup().resultBytes / 2), readBatches(task.batches)];
  const batches = writeBatches({ ...rows, features: rows.features.fill(1), labels: rows.labels.fill(0) });
  for (let age = 100; age < 1e7; age *= 5) {
    const crafted = { batches, start: writeStart({ ...start, age, weights: start.weights.fill(1) }) };
    expect(other.examine(crafted, simd.compute(crafted), 1).verdict, `age ${age}`).not.toBe('forged');
  }
});
