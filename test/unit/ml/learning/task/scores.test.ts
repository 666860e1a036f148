import { describe, expect, it } from 'vitest';
import { RowsBuilder } from '../../../../../src/client/evaluate/rows-builder.ts';
import { seeded } from '../../../../../src/lib/base/index.ts';
import { differencesOf, type Estimate, scoresOf, scoreWarnings } from '../../../../../src/ml/learning/index.ts';
import { taskOf } from '../../../../../src/ml/learning/task/tasks.ts';

function rowsOf(classes: readonly string[], outputs: readonly (readonly number[])[], labels: readonly number[]) {
  const builder = new RowsBuilder({ classes, threshold: undefined });
  for (const [i, label] of labels.entries()) builder.add(outputs[i]!, label);
  return builder.rows;
}
const binary = (second: readonly number[], labels: readonly number[]) =>
  rowsOf(
    ['fraud', 'ok'],
    second.map((p) => [1 - p, p]),
    labels,
  );
const quantities = (predicted: readonly number[], labels: readonly number[]) =>
  rowsOf(
    ['0'],
    predicted.map((value) => [value]),
    labels,
  );
const valuesOf = (metrics: Readonly<Record<string, Estimate>>) =>
  Object.fromEntries(Object.entries(metrics).map(([name, { value }]) => [name, Number(value.toFixed(6))]));
const widthOf = (estimate: Estimate | undefined) => estimate!.high! - estimate!.low!;
const times = <T>(length: number, item: (i: number) => T): T[] => Array.from({ length }, (_, i) => item(i));

// The expected values are those of sklearn.metrics.
describe('metrics', () => {
  const second = [0.1, 0.4, 0.4, 0.8, 0.9, 0.6, 0.4, 0.7, 0.2, 0.95];
  const labels = [0, 0, 1, 1, 1, 0, 1, 1, 0, 1];

  it('of two classes are those of scikit-learn, and F1 names its class', () => {
    const { metrics, classes, baseline } = scoresOf(binary(second, labels));
    expect(valuesOf(metrics)).toEqual({
      accuracy: 0.7,
      balancedAccuracy: 0.708333,
      f1: 0.727273,
      auc: 0.875,
      logLoss: 0.432467,
    });
    expect([metrics.f1?.class, baseline, metrics.accuracy?.baseline]).toEqual(['ok', { class: 'ok' }, 0.6]);
    expect(classes[0]).toMatchObject({ rows: 4, predicted: 5, precision: { value: 0.6 }, recall: { value: 0.75 } });
  });

  it('of a regression mean what they mean in the status', () => {
    const [predicted, actual] = [
      [2.5, 0, 2, 8, 5],
      [3, -0.5, 2, 7, 10],
    ];
    const meter = taskOf({ architecture: {}, task: 'regression', classes: 0 }).createMeter();
    for (const [i, value] of predicted.entries()) meter.add(Float32Array.of(value), actual[i]!);
    const { metrics } = scoresOf(quantities(predicted, actual));
    for (const name of ['rmse', 'mae', 'r2'] as const)
      expect(metrics[name]?.value).toBeCloseTo(meter.result()[name]!, 9);
  });

  it('of more classes leave out one that neither occurs nor is predicted', () => {
    const outputs = [0, 1, 1, 2, 0, 0].map((top) => times(4, (label) => (label === top ? 0.7 : 0.1)));
    const { metrics } = scoresOf(rowsOf(['a', 'b', 'c', 'd'], outputs, [0, 0, 1, 1, 1, 0]));
    expect(valuesOf(metrics)).toEqual({ accuracy: 0.5, balancedAccuracy: 0.5, f1: 0.355556, logLoss: 1.32963 });
  });

  it.each([0, 1e9])('of a regression are those of scikit-learn, around %d', (offset) => {
    const shifted = (values: number[]) => values.map((value) => value + offset);
    const { metrics } = scoresOf(quantities(shifted([2.5, 0, 2, 8, 5]), shifted([3, -0.5, 2, 7, 10])));
    expect(valuesOf(metrics)).toEqual({ rmse: 2.302173, mae: 1.4, r2: 0.620344 });
    expect([metrics.mae?.baseline, metrics.r2?.baseline]).toEqual([3.1, 0]);
  });

  it('are absent where the rows do not define them', () => {
    expect(scoresOf(quantities([1, 2], [0.1, 0.1])).metrics.r2).toBeUndefined();
    expect(scoresOf(binary([0.9, 0.8], [1, 1])).metrics.auc).toBeUndefined();
  });
});

describe('confidence intervals', () => {
  it('are as wide as theory says, although rows are resampled in blocks', () => {
    const random = seeded(1);
    const labels = times(10_000, () => random());
    const { mae } = scoresOf(
      quantities(
        times(10_000, () => 0),
        labels,
      ),
    ).metrics;
    const expected = (2 * 1.96) / Math.sqrt(12 * 10_000);
    expect(Math.abs(widthOf(mae) / expected - 1)).toBeLessThan(0.2);
  });

  it('of the AUC are as wide as theory says for a model that guesses', () => {
    const random = seeded(2);
    const { auc } = scoresOf(
      binary(
        times(400, () => random()),
        times(400, (i) => i % 2),
      ),
    ).metrics;
    const expected = 2 * 1.96 * Math.sqrt(401 / (12 * 200 * 200));
    expect(Math.abs(widthOf(auc) / expected - 1)).toBeLessThan(0.2);
  });

  it('are wider if the rows of a group are alike, and the same in each run', () => {
    const groups = times(480, (i) => i % 30);
    const rows = quantities(
      groups,
      times(480, () => 0),
    );
    const grouped = scoresOf(rows, { unit: 'group', groups });
    expect(widthOf(grouped.metrics.mae) / widthOf(scoresOf(rows).metrics.mae)).toBeGreaterThan(3);
    expect([grouped.groups, scoresOf(rows, { unit: 'group', groups })]).toEqual([30, grouped]);
  });

  it('of the loss end at about three times its value if three rows make nearly all of it', () => {
    const labels = times(160, (i) => (i < 3 ? 0 : 1));
    const { logLoss } = scoresOf(
      binary(
        times(160, (i) => 0.995 + i / 1e5),
        labels,
      ),
    ).metrics;
    expect(logLoss!.high! / logLoss!.value).toBeGreaterThan(2);
    expect(logLoss!.high! / logLoss!.value).toBeLessThan(4);
  });

  it('are wider if neighbouring periods are alike', () => {
    const groups = times(400, (i) => Math.floor(i / 40));
    const widthWith = (errors: readonly number[]) => {
      const rows = quantities(
        groups.map((period) => errors[period]!),
        times(400, () => 0),
      );
      return widthOf(scoresOf(rows, { unit: 'period', groups }).metrics.mae);
    };
    const [rising, mixed] = [
      [11, 12, 13, 14, 15, 16, 17, 18, 19, 20],
      [11, 20, 12, 19, 13, 18, 14, 17, 15, 16],
    ];
    expect(widthWith(rising) / widthWith(mixed)).toBeGreaterThan(2);
  });

  it('claim no certainty for a few rows without an error', () => {
    const { accuracy, f1 } = scoresOf(
      binary(
        times(20, (i) => 0.1 + 0.8 * (i % 2)),
        times(20, (i) => i % 2),
      ),
    ).metrics;
    expect([accuracy?.low?.toFixed(3), f1?.value, f1?.low]).toEqual(['0.839', 1, undefined]);
  });
});

describe('the difference between two sets of predictions', () => {
  const labels = times(200, (i) => i % 2);
  const wrongIn = (rows: number) =>
    binary(
      labels.map((label, i) => (i < rows ? 0.9 - 0.8 * label : 0.1 + 0.8 * label)),
      labels,
    );

  it('is clear if it is paired, although the intervals of both overlap', () => {
    expect(scoresOf(wrongIn(60)).metrics.accuracy!.low).toBeLessThan(scoresOf(wrongIn(72)).metrics.accuracy!.high!);
    const { accuracy, logLoss } = differencesOf(wrongIn(60), wrongIn(72));
    expect([accuracy?.value.toFixed(2), accuracy?.other, accuracy?.verdict]).toEqual(['0.06', 0.64, 'better']);
    expect([logLoss?.verdict, differencesOf(wrongIn(72), wrongIn(60)).f1?.verdict]).toEqual(['better', 'worse']);
  });

  it('has the interval of a single figure if the other predictions have no error', () => {
    const resampling = { unit: 'group', groups: times(60, (i) => i % 6) } as const;
    const zeros = times(60, () => 0);
    const rows = quantities(
      times(60, (i) => 10 + (i % 6)),
      zeros,
    );
    const { low } = differencesOf(rows, quantities(zeros, zeros), resampling).mae!;
    expect(low).toBeCloseTo(scoresOf(rows, resampling).metrics.mae!.low!, 1);
  });

  it('has a width although a few rows are all decided alike', () =>
    expect(differencesOf(wrongIn(60), wrongIn(60)).accuracy?.high).toBeCloseTo(0.019, 3));

  it.each([60, 65])('is not clear if few rows differ: 60 errors against %d', (errors) =>
    expect(differencesOf(wrongIn(60), wrongIn(errors)).accuracy?.verdict).toBe('unclear'),
  );
});

describe('warnings', () => {
  it('name a rare class that is never predicted, beside an F1 that looks good', () => {
    const scores = scoresOf(
      binary(
        times(160, () => 0.97),
        times(160, (i) => (i < 3 ? 0 : 1)),
      ),
    );
    expect([scores.metrics.f1!.value > 0.99, scores.classes[0]?.f1?.value]).toEqual([true, 0]);
    expect(scoreWarnings(scores)).toEqual([
      'The model never predicts the class "fraud" (3 rows).',
      'There are too few rows to judge the class "fraud" (3 rows). A class needs 10.',
      'The model is not clearly better than always predicting the most frequent class.',
    ]);
  });

  it('say that few groups give rough intervals, and are otherwise absent for a good model', () => {
    const rows = quantities(
      times(40, (i) => i + (i % 3)),
      times(40, (i) => i),
    );
    expect(scoreWarnings(scoresOf(rows))).toEqual([]);
    expect(scoreWarnings(scoresOf(rows, { unit: 'group', groups: times(40, (i) => i % 4) }))).toEqual([
      'With only 4 groups, the confidence intervals are rough.',
    ]);
  });
});
