import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { createLearner, startTaskThread } from '../../../../../src/ml/learning/index.ts';
import { readStart, writeBatches, writeResult } from '../../../../../src/ml/learning/rounds/task-format.ts';
import type { Engine } from '../../../../../src/ml/learning/thread/engine.ts';
import { TrainingRows } from '../../../../../src/ml/learning/thread/training-rows.ts';
import { DIGITS, digitsSpec } from '../fleet.ts';
import { jsonLines, loraEngine, modelFolder, TEXTS } from '../lora/engines.ts';
import { digitsHost, playRound, runnerOf, taskOf } from './hosts.ts';

const cache = mkdtempSync(join(tmpdir(), 'rounds-'));
afterAll(() => rmSync(cache, { recursive: true }));
const baseOf = (name: string) => ({ cid: name, folder: modelFolder(name), cache });

/** How far an update of the host is from a task with the same rows. */
async function distanceFromHost(host: Engine, base?: string): Promise<number> {
  const runner = await runnerOf(host, base === undefined ? {} : { base: baseOf(base) });
  for (let nth = 0; nth < 2; nth++) host.update();
  const { start } = taskOf(host);
  const [rows, labels]: [number[][], number[]] = [[], []];
  const { next } = TrainingRows.prototype;
  using spy = vi.spyOn(TrainingRows.prototype, 'next').mockImplementation(function (this: TrainingRows, age) {
    const batch = next.call(this, age);
    const columns = batch.features.length / batch.labels.length;
    for (const [at, label] of batch.labels.entries()) {
      const row = [...batch.features.subarray(at * columns, (at + 1) * columns)];
      rows.push(row.slice(0, row.findLastIndex(Boolean) + 1));
      labels.push(label);
    }
    return batch;
  });
  host.update();
  const batches = writeBatches({
    seed: 1,
    steps: spy.mock.calls.length,
    labels: Float32Array.from(labels),
    lengths: Int32Array.from(rows, ({ length }) => length),
    features: Float32Array.from(rows.flat()),
  });
  const size = host.taskSetup().resultBytes / 2;
  const before = readStart(start, size).weights;
  const change = readStart(taskOf(host).start, size).weights.map((weight, i) => weight - before[i]!);
  return runner.replay({ start, batches }, writeResult(change)).distance;
}

describe('a worker takes the same steps as its host', () => {
  it.each([
    ['class weights', { learning: { classWeights: { byClass: { 3: '5' } } } }],
    ['a decaying rate', { learning: { optimizer: { name: 'adam', learningRate: '0.01', decaySteps: 5 } } }],
    ['the bins of a table', { architecture: { preset: 'tabular' } }],
    ['images', { architecture: { preset: 'cnn' }, data: { shape: [8, 8, 1], split: { validationRows: 50 } } }],
  ])('with %s', async (_, changes) => {
    expect(await distanceFromHost(await digitsHost(changes))).toBeLessThan(0.03);
  });

  it('with an adapter whose rate depends on the fleet and the epoch', async () => {
    const learning = { epochs: 1, gradientAccumulationSteps: 2, optimizer: { schedule: 'linear' } };
    const host = await loraEngine('llama', cache, { learning }, { partition: { index: 0, of: 3 } });
    onTestFinished(() => host.dispose());
    host.repartition({ index: 0, of: 3, trained: { age: 4, rows: 4, rowsPerStep: 6 } });
    expect(await distanceFromHost(host, 'llama')).toBeLessThan(0.01);
  });

  it.each([
    ['an adapter', 'regression', { rank: 2 }],
    ['a head, without the base', 'classification', undefined],
  ])('with an encoder and %s', async (_, task, lora) => {
    const architecture = { pretrained: { claim: { claimName: 'secret-volume' }, lora } };
    const changes = { task, architecture, data: { text: ['text'], label: 'label' } };
    const data = jsonLines(TEXTS.map(({ text }, row) => ({ text: `${text} ${row}`, label: row % 3 })));
    const host = await loraEngine('bert', cache, changes, { data });
    onTestFinished(() => host.dispose());
    expect(host.taskSetup().needsBase).toBe(lora !== undefined);
    expect(Buffer.from(host.taskSetup().bytes).toString()).not.toContain('secret-volume');
    expect(await distanceFromHost(host, lora && 'bert')).toBeLessThan(0.01);
  });
});

it('the rows of workers count towards learning.epochs', async () => {
  const host = await loraEngine('llama', cache, { learning: { epochs: 1 } });
  onTestFinished(() => host.dispose());
  const runner = await runnerOf(host, { base: baseOf('llama') });
  const plan = { updates: 2, shares: [1, 2] };
  let rounds = 0;
  for (; host.openRound(plan) !== undefined; rounds++) playRound(host, plan, (task) => runner.compute(task));
  expect(rounds).toBeLessThan(host.age / 4 / 2);
  expect(host.age).toBeLessThanOrEqual(TEXTS.length);
});

it('a learner and a task thread play a round', async () => {
  const spec = digitsSpec({ data: { split: { validationRows: 200 } } });
  const model = { uid: 'uid', name: 'digits', spec, probeSeed: 1 };
  const learner = createLearner({ model, partition: { index: 0, of: 1 }, data: DIGITS, log: () => {} });
  onTestFinished(() => learner.close());
  const { bytes: setup } = await learner.taskSetup();
  const thread = await startTaskThread({ setup, log: () => {} }, new AbortController().signal);
  onTestFinished(() => thread.close());
  const task = (await learner.openRound({ updates: 1, shares: [4] }))!.tasks[0]!;
  await expect(thread.compute({ ...task, start: setup })).rejects.toMatchObject({ name: 'ModelError' });
  const [result] = await Promise.all([thread.compute(task), learner.update()]);
  expect(await learner.closeRound([{ task: 0, result }])).toEqual({ isApplied: true, refused: [] });
  expect(await thread.replay(task, result)).toMatchObject({ verdict: 'passed' });
});
