import { describe, expect, it } from 'vitest';
import { layoutOf } from '../../../../../src/ml/learning/model/weight-layout.ts';
import { judge } from '../../../../../src/ml/learning/rounds/replay.ts';
import {
  isFiniteResult,
  readBatches,
  type TaskBatches,
  writeBatches,
  writeResult,
} from '../../../../../src/ml/learning/rounds/task-format.ts';
import { convertAdamState } from '../../../../../src/ml/learning/runner/adam-state.ts';
import { decodeState, encodeState } from '../../../../../src/ml/learning/runtime/optimizer-state.ts';
import { digitsHost, runnerOf, taskOf } from './hosts.ts';

describe('a replay', () => {
  const layout = layoutOf(['q.lora_B.weight', 'head/kernel'].map((name) => ({ name, shape: [1] })));
  const task = { layout, weights: Float32Array.of(1, 1), changeFrom: () => Float32Array.of(1, 100) };

  it.each([
    [0.9, 'passed'],
    [0.8, 'failed'],
    [0, 'forged'],
  ])('takes %d of the change of an adapter as %s, however large that of the head is', (share, verdict) => {
    expect(judge(Float32Array.of(share, 100), task).verdict).toBe(verdict);
  });

  it('tolerates more with a quantized base', () => {
    const verdictOf = (share: number) => judge(Float32Array.of(share, 100), { ...task, isQuantized: true }).verdict;
    expect([0.8, 0.6].map(verdictOf)).toEqual(['passed', 'failed']);
  });

  it.each([
    ['amplifies noise', (weights: Float32Array) => weights.map((weight) => 1 + 1e5 * (weight - 1))],
    ['diverges', () => undefined],
  ])('proves nothing if the task %s', (_, changeFrom) => {
    expect(judge(Float32Array.of(2, 2), { ...task, changeFrom }).verdict).toBe('unstable');
  });

  it('tells work from copies, also with dropout and after other tasks', async () => {
    const layers = [
      { class_name: 'Dropout', config: { rate: 0.5 } },
      { class_name: 'Dense', config: { units: 10 } },
    ];
    const host = await digitsHost({ architecture: { preset: undefined, layers }, learning: { localSteps: 2 } });
    const runner = await runnerOf(host);
    const [one, other] = [taskOf(host), taskOf(host)];
    const results = [runner.compute(one), runner.compute(other), new Uint8Array(3)];
    expect(results.map((result) => runner.replay(one, result).verdict)).toEqual(['passed', 'forged', 'forged']);
  });
});

describe('a worker refuses', () => {
  it('invalid tasks, and then computes a valid one', async () => {
    const host = await digitsHost();
    const [runner, task] = [await runnerOf(host), taskOf(host)];
    const [valid, result] = [readBatches(task.batches), runner.compute(task)];
    const computing = (changes: Partial<TaskBatches>) => () =>
      runner.compute({ ...task, batches: writeBatches({ ...valid, ...changes }) });
    expect(computing({ steps: 1 })).toThrow('more than 128 rows');
    expect(computing({ steps: 1e12 })).toThrow('do not fit each other');
    expect(computing({ labels: valid.labels.with(0, 10) })).toThrow('not one of the 10 classes');
    expect(computing({ features: valid.features.with(0, Number.NaN) })).toThrow('not finite');
    expect(computing({ lengths: valid.lengths.map(() => 0).with(0, valid.features.length) })).toThrow('more than 64');
    expect(() => runner.compute({ ...task, start: new Uint8Array(runner.maxStartBytes + 1) })).toThrow('at most');
    expect(runner.compute(task)).toEqual(result);
  });

  it('invalid setups, and models beyond its limits', async () => {
    const host = await digitsHost();
    const json = JSON.parse(Buffer.from(host.taskSetup().bytes).toString()) as object;
    const loading = (changes: object) =>
      runnerOf(host, { setup: Buffer.from(JSON.stringify({ ...json, ...changes })) });
    await expect(loading({ format: 2 })).rejects.toThrow('the same release');
    await expect(loading({ weights: 1 })).rejects.toThrow('states 1 weights');
    await expect(runnerOf(host, { maxWeights: 100 })).rejects.toThrow('at most 100');
    await expect(runnerOf(host, { memoryLimit: 1000 })).rejects.toThrow('Raise --memory');
  });
});

it.each([0, -1, 3e38, -3e38, 1e-40, Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, Number.NaN])(
  'the bytes of a result show whether %d is finite',
  (value) => {
    expect(isFiniteResult(writeResult(Float32Array.of(1, value)))).toBe(Number.isFinite(value));
  },
);

it.each([0, 7, 5000])('the state of Adam after %d steps moves between runtimes', (steps) => {
  const arrays = [Float32Array.of(-1, 2), Float32Array.of(3, 4)];
  const simd = encodeState({ counters: [steps], arrays });
  const converted = convertAdamState(simd, simd.length + 8);
  const counters = [0.9, 0.999].map((beta) => expect.closeTo(beta ** (steps + 1), 6));
  expect(decodeState(converted, { counters: 2, arrays: 2, weights: 2 })).toEqual({ counters, arrays });
  expect([...convertAdamState(converted, simd.length)]).toEqual([...simd]);
});
