import { describe, expect, it } from 'vitest';
import { layoutOf } from '../../../../../src/ml/learning/model/weight-layout.ts';
import { MeanChange, OuterOptimizer } from '../../../../../src/ml/learning/rounds/outer-step.ts';
import { readResult, readStart, writeResult } from '../../../../../src/ml/learning/rounds/task-format.ts';
import { fitPlan, taskSizeOf } from '../../../../../src/ml/learning/rounds/task-rows.ts';
import type { Engine } from '../../../../../src/ml/learning/thread/engine.ts';
import { messageOf } from '../fleet.ts';
import { digitsHost, playRound, runnerOf, taskOf } from './hosts.ts';

const PLAN = { updates: 1, shares: [4, 4] };
const SLOW = { learning: { batchSize: 4, optimizer: { name: 'adam', learningRate: '0.003' } } };
const sizeOf = (host: Engine): number => host.taskSetup().resultBytes / 2;
const weightsOf = (host: Engine): Float32Array => readStart(taskOf(host).start, sizeOf(host)).weights;
const distance = (a: Float32Array, b: Float32Array): number => Math.hypot(...a.map((value, i) => value - b[i]!));

describe('a round', () => {
  it('learns more than twice the steps of the host alone', async () => {
    const [host, alone] = [await digitsHost(SLOW), await digitsHost(SLOW)];
    const runner = await runnerOf(host);
    for (let round = 0; round < 15; round++) playRound(host, PLAN, (task) => runner.compute(task));
    while (alone.age < 300) alone.update();
    expect(host.age).toBe(150);
    expect(host.evaluate().loss).toBeLessThan(alone.evaluate().loss);
  });

  it.each([
    ['push backwards', (change: Float32Array) => change.map((value) => -value), []],
    ['are not finite', (change: Float32Array) => change.with(5, Number.NaN), [0, 1]],
    ['are too short', (change: Float32Array) => change.slice(1), [0, 1]],
  ])('changes nothing if its results %s', async (_, forge, refused) => {
    const [host, alone] = [await digitsHost(), await digitsHost()];
    const runner = await runnerOf(host);
    const outcome = playRound(host, PLAN, (task) =>
      writeResult(forge(readResult(runner.compute(task), sizeOf(host)) as Float32Array)),
    );
    alone.update();
    expect(outcome).toMatchObject({ isApplied: false, refused: refused.map((task) => ({ task })) });
    expect(host.frame()).toEqual(alone.frame());
  });

  it('is forgotten when other weights are loaded', async () => {
    const host = await digitsHost(SLOW);
    const result = (await runnerOf(host)).compute(taskOf(host, 4));
    host.update();
    host.load(host.snapshot());
    expect(host.closeRound([{ task: 0, result }]).isApplied).toBe(false);
  });

  it('lets other validators count as one trainer each, until the workers have left', async () => {
    const [host, peer] = [await digitsHost(SLOW), await digitsHost(SLOW)];
    const runner = await runnerOf(host);
    const mergedShare = (): number => {
      while (peer.age < host.age) peer.update();
      const before = weightsOf(host);
      expect(host.merge(messageOf(peer)).accepted).toBe(true);
      return distance(weightsOf(host), before) / distance(weightsOf(peer), before);
    };
    playRound(host, PLAN, (task) => runner.compute(task));
    expect(mergedShare()).toBeCloseTo(0.5 / 9);
    for (let nth = 0; nth < 4; nth++) host.update();
    expect(mergedShare()).toBeCloseTo(0.5);
  });
});

describe('the outer step', () => {
  const layout = layoutOf(['a/kernel', 'frozen/kernel', 'b/moving_variance'].map((name) => ({ name, shape: [1] })));
  const own = { change: Float32Array.of(1, 0, 8), rows: 4, steps: 4 };

  it("clips each tensor to the host's change, and weighs by rows", () => {
    const mean = new MeanChange(layout, own);
    mean.add({ change: Float32Array.of(-3e38, 5, 0), rows: 12, steps: 4 });
    expect([...mean.flat]).toEqual([-0.5, 0, 2]);
  });

  it('is not slowed by a task with fewer steps', () => {
    const mean = new MeanChange(layout, own);
    mean.add({ change: Float32Array.of(0.25, 0, 2), rows: 1, steps: 1 });
    expect(mean.flat).toEqual(own.change);
  });

  it('gains momentum until it is cleared, but not for statistics', () => {
    const outer = new OuterOptimizer(layout);
    const [first, second] = [outer.step(own.change, 9), outer.step(own.change, 9)];
    expect(second[0]).toBeGreaterThan(first[0]!);
    expect(second[2]).toBe(8);
    outer.clear();
    expect(outer.step(own.change, 9)).toEqual(first);
  });
});

it.each([
  [4, 1, { steps: 8, rows: 32 }],
  [100, 1, { steps: 8, rows: 32 }],
  [0.25, 1, { steps: 2, rows: 2 }],
  [0.25, 32, { steps: 8, rows: 64 }],
  [1e-6, 32, { steps: 1, rows: 8 }],
])('a share of %d with batches of %d gets %o', (share, batchSize, size) => {
  expect(taskSizeOf(share, 8, batchSize)).toEqual(size);
});

it('all tasks of a round share one limit on their rows', () => {
  const plan = { updates: 100, shares: [4, 3, 1] };
  expect(fitPlan(plan, 800)).toEqual(plan);
  expect(fitPlan(plan, 100)).toEqual({ ...plan, updates: 12 });
  expect(fitPlan(plan, 4)).toEqual({ updates: 1, shares: [2, 1.5, 0.5] });
});
