import { describe, expect, it } from 'vitest';
import { TrainingSpec } from '../../../../../src/api/index.ts';
import { seeded } from '../../../../../src/lib/base/index.ts';
import { describeModel } from '../../../../../src/ml/learning/model/description.ts';
import { targetScalingOf } from '../../../../../src/ml/learning/task/regression.ts';
import { taskOf } from '../../../../../src/ml/learning/task/tasks.ts';
import { engine, fleet, gossip } from '../fleet.ts';

type Curve = (a: number, b: number) => number;
const price: Curve = (a, b) => 250_000.5 + 80_000 * a + 60_000 * b * b;

/** A table with two features from -1 to 1. */
function tableOf(curve: Curve, seed = 1): Uint8Array {
  const random = seeded(seed);
  const rows = Array.from({ length: 1000 }, () => [2 * random() - 1, 2 * random() - 1] as const);
  return Buffer.from(['a,b,y', ...rows.map(([a, b]) => `${a},${b},${curve(a, b)}`)].join('\n'));
}

const specOf = (data: object = {}, more: object = {}): TrainingSpec =>
  TrainingSpec.parse({
    task: 'regression',
    data: { source: { configMap: { name: 'prices', key: 'prices.csv' } }, split: { testRows: 200 }, ...data },
    ...more,
  });
const data = tableOf(price);

describe('a fleet with default settings learns', () => {
  it.each<[string, Curve, object]>([
    ['large quantities', price, {}],
    ['tiny quantities', (a, b) => price(a, b) / 1e12, {}],
    ['quantities with a heavy tail', (a, b) => Math.exp(4 * a + 2 * b), {}],
    ['from rows that are divided by label', price, { partition: 'byLabel' }],
  ])('%s', async (_, curve, fields) => {
    const engines = await fleet(4, { spec: specOf(fields), data: tableOf(curve) });
    gossip(engines, 80);
    for (const learner of engines) expect(learner.evaluate().metrics!.r2).toBeGreaterThan(0.95);
  });
});

describe('a regression', () => {
  it('predicts in the unit of the labels, and has no accuracy', async () => {
    const learner = await engine({ spec: specOf(), data });
    for (let i = 0; i < 80; i++) learner.update();
    const [prediction] = learner.predict([[0.5, -0.5]]);
    expect(prediction!.map((value) => value / price(0.5, -0.5))).toEqual([expect.closeTo(1, 1.5)]);
    const { accuracy, loss, metrics } = learner.evaluate();
    expect([accuracy, Object.keys(metrics!).sort()]).toEqual([Number.NaN, ['loss', 'mae', 'r2', 'rmse']]);
    expect(metrics!.rmse! * learner.input.targetScaling!.factor).toBeCloseTo(Math.sqrt(loss), 6);
  });

  it('can be decoded with its description alone', async () => {
    const { input } = await engine({ spec: specOf(), data });
    const task = taskOf(describeModel(specOf(), input));
    const { offset, factor } = input.targetScaling!;
    expect([input.classes, task.predict(Float32Array.of(2))]).toEqual([0, [offset + 2 / factor]]);
  });

  it("scales a validator's own labels by the shared rows", async () => {
    const ownData = tableOf((a, b) => price(a, b) + 100_000, 2);
    const learner = await engine({ spec: specOf({ partition: 'own' }), data, ownData, partition: { index: 0, of: 1 } });
    expect(learner.input.targetScaling).toEqual((await engine({ spec: specOf(), data })).input.targetScaling);
    for (let i = 0; i < 80; i++) learner.update();
    expect(learner.predict([[0, 0]])[0]![0]! / (price(0, 0) + 100_000)).toBeCloseTo(1, 1.5);
  });

  it('only shifts labels that are all equal', () => {
    expect(targetScalingOf(Float32Array.of(2.5, 2.5, 2.5))).toEqual({ offset: 2.5, factor: 1 });
  });

  it.each([
    [Float32Array.of(5e6), 'Row 1 has label 5000000, far outside the range'],
    [Float32Array.of(Number.NaN), 'Row 1 has label NaN'],
    [Int32Array.of(1), 'The labels are classes, but model digits predicts quantities.'],
  ])('refuses the labels %o of a user', async (labels, message) => {
    const learner = await engine({ spec: specOf(), data });
    learner.lend({ features: new Float32Array(2), labels: Float32Array.of(300_000.5) });
    expect(() => learner.lend({ features: new Float32Array(2), labels })).toThrow(message);
  });
});

it('weight decay is refused for a model whose kernels are all frozen', async () => {
  const layers = [
    { class_name: 'BatchNormalization', config: {} },
    { class_name: 'Dense', config: { units: 1, trainable: false } },
  ];
  const spec = specOf({}, { architecture: { layers }, learning: { optimizer: { weightDecay: '0.01' } } });
  await expect(engine({ spec, data })).rejects.toThrow('learning.optimizer.weightDecay has no effect');
});
