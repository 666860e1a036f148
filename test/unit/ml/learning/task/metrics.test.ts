import { describe, expect, it } from 'vitest';
import type { TaskOptions } from '../../../../../src/ml/learning/task/task-options.ts';
import { taskOf } from '../../../../../src/ml/learning/task/tasks.ts';

function measure(options: Omit<TaskOptions, 'architecture'>, outputs: readonly number[][], labels: readonly number[]) {
  const meter = taskOf({ architecture: {}, ...options }).createMeter();
  for (const [i, label] of labels.entries()) meter.add(Float32Array.from(outputs[i]!), label);
  return meter.result();
}

const near = (value: number): unknown => expect.closeTo(value, 10);

describe('metrics have the values of scikit-learn 1.9', () => {
  it('for two classes, with tied scores', () => {
    const logits = [-2, 0.5, 0.5, 2, -1, -1, -0.5, 1, 3, -3].map((score, i) => [i, i + score]);
    expect(measure({ classes: 2 }, logits, [0, 0, 1, 1, 0, 1, 0, 0, 1, 0])).toEqual({
      balancedAccuracy: near(0.7083333333333333),
      f1: near(0.6666666666666666),
      auc: near(0.7916666666666667),
    });
  });

  it('for five classes, of which one is only predicted and one does not occur', () => {
    const logits = [0, 0, 1, 3, 1, 0, 2, 2, 1].map((predicted) => [0, 0, 0, 0, 0].with(predicted, 1));
    expect(measure({ classes: 5 }, logits, [0, 0, 0, 0, 1, 1, 2, 2, 2])).toEqual({
      balancedAccuracy: near(0.5555555555555555),
      f1: near(0.44285714285714284),
      auc: Number.NaN,
    });
  });

  it('for a regression, in the unit of the labels', () => {
    const targetScaling = { offset: 400, factor: 1 / 256 };
    const outputs = [250, 0, 200, 800, 875].map((predicted) => [(predicted - 400) / 256]);
    expect(measure({ task: 'regression', classes: 0, targetScaling }, outputs, [300, -50, 200, 700, 1000])).toEqual({
      rmse: near(78.26237921249263),
      mae: near(65),
      r2: near(0.9561246418338109),
    });
  });
});

it.each([
  ['if the rows have one class only', 1, [1, 1]],
  ['if a score is not a number', Number.NaN, [0, 1]],
])('AUC is not defined %s', (_, score, labels) => {
  expect(
    measure(
      { classes: 2 },
      [
        [0, score],
        [0, 2],
      ],
      labels,
    ).auc,
  ).toBeNaN();
});
