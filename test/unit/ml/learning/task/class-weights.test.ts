import { describe, expect, it } from 'vitest';
import { TrainingSpec } from '../../../../../src/api/index.ts';
import { seeded } from '../../../../../src/lib/base/index.ts';
import { classWeightsOf } from '../../../../../src/ml/learning/task/class-weights.ts';
import { taskOf } from '../../../../../src/ml/learning/task/tasks.ts';
import { digitsSpec, engine, wasm } from '../fleet.ts';

const LABELS = Int32Array.of(0, 0, 0, 0, 0, 1, 2, 2);
const near = (values: readonly number[]): unknown[] => values.map((value) => expect.closeTo(value, 6));

describe('class weights', () => {
  it('are balanced as in scikit-learn, and 1 for a class without rows', () => {
    const weights = classWeightsOf({ balanced: true }, ['a', 'b', 'c', 'd'], LABELS);
    expect(weights).toEqual(near([0.5333333, 2.6666667, 1.3333333, 1]));
  });

  it('keep the ratios that are given by name, and have the mean 1', () => {
    const weights = classWeightsOf({ byClass: { b: '9' } }, ['a', 'b', 'constructor'], LABELS);
    expect(weights).toEqual(near([0.5, 4.5, 0.5]));
  });

  it.each([{}, { preset: 'pegasos' }] as const)('count in the loss of a mini-batch of %o', async (architecture) => {
    const { core } = await wasm();
    const task = taskOf({ architecture, classes: 2, classWeights: [0.5, 3] });
    const logits = Float32Array.of(0.2, -0.1, 0.4, 0.3);
    const found = core.tidy(() => {
      const targets = core.tensor2d(task.targets(Int32Array.of(0, 1)), [2, 2]);
      return task.batchLoss(core, core.tensor2d(logits, [2, 2]), targets).dataSync()[0];
    });
    expect(found).toBeCloseTo(
      (0.5 * task.loss(logits.subarray(0, 2), 0) + 3 * task.loss(logits.subarray(2), 1)) / 2,
      5,
    );
  });
});

describe('a model of a rare class', () => {
  const random = seeded(1);
  const rows = Array.from({ length: 2000 }, () => {
    const isRare = random() < 0.05;
    return `${random() + random() + (isRare ? 0.6 : 0)},${isRare ? 'fraud' : 'fine'}`;
  });
  const data = Buffer.from(['amount,kind', ...rows].join('\n'));
  const learnerOf = (learning: object) => {
    const source = { configMap: { name: 'payments', key: 'payments.csv' } };
    const split = { testRows: 800, validationRows: 400 };
    const spec = TrainingSpec.parse({ architecture: { preset: 'logistic' }, data: { source, split }, learning });
    return engine({ spec, data, partition: { index: 0, of: 1 } });
  };
  const trained = async (learning: object) => {
    const learner = await learnerOf(learning);
    for (let i = 0; i < 60; i++) learner.update();
    return learner;
  };

  it('finds it with balanced weights, and prefers such weights on the validation rows', async () => {
    const [plain, weighted] = [await trained({}), await trained({ classWeights: { balanced: true } })];
    expect(weighted.evaluate().metrics!.balancedAccuracy).toBeGreaterThan(
      plain.evaluate().metrics!.balancedAccuracy! + 0.1,
    );
    expect(weighted.validate(weighted.snapshot())).toBeLessThan(weighted.validate(plain.snapshot())!);
    expect(plain.validate(plain.snapshot())).toBeLessThan(plain.validate(weighted.snapshot())!);
  });

  it('counts its classes, and has all metrics on the test rows only', async () => {
    const learner = await learnerOf({});
    expect(learner.input.classes).toBe(2);
    expect(Object.keys(learner.evaluate().metrics!).sort()).toEqual([
      'accuracy',
      'auc',
      'balancedAccuracy',
      'f1',
      'loss',
    ]);
    expect(learner.score().metrics).toBeUndefined();
  });

  it('refuses a weight for a class that does not exist', async () => {
    await expect(learnerOf({ classWeights: { byClass: { Fraud: '3' } } })).rejects.toThrow(
      'learning.classWeights.byClass names "Fraud", but the classes of the data are "fine", "fraud".',
    );
  });
});

it('a target AUC is refused if the data turn out to have more than two classes', async () => {
  const spec = digitsSpec({ data: { classes: undefined }, learning: { target: { metric: 'auc', value: '0.9' } } });
  await expect(engine({ spec })).rejects.toThrow('auc needs two classes, but the data have 10');
});
