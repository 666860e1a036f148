import { describe, expect, it } from 'vitest';
import { TrainingSpec } from '../../../../../src/api/index.ts';
import { confusionOf } from '../../../../../src/ml/learning/task/confusion.ts';
import { residualsOf } from '../../../../../src/ml/learning/task/residuals.ts';
import { engine } from '../fleet.ts';
import { patients } from '../wards.ts';

const times = (length: number, actual: number, predicted: number) =>
  Array.from({ length }, () => ({ actual, predicted }));
const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

describe('a confusion matrix', () => {
  it('has a row for each actual class, and lists the most frequent error first', () => {
    expect(confusionOf([...times(5, 0, 0), ...times(1, 0, 1), ...times(7, 1, 0)], ['a', 'b'])).toEqual({
      classes: ['a', 'b'],
      otherClasses: 0,
      counts: [
        [5, 1],
        [7, 0],
      ],
      mistakes: [
        { actual: 'b', predicted: 'a', rows: 7 },
        { actual: 'a', predicted: 'b', rows: 1 },
      ],
    });
  });

  it('joins the rarer of 1000 classes, and still names their errors', () => {
    const names = Array.from({ length: 1000 }, (_, label) => `c${label}`);
    const outcomes = names.flatMap((_, label) => (label < 980 ? times(1, label, label + 1) : times(9, label, label)));
    const { classes, otherClasses, counts, mistakes } = confusionOf([...outcomes, ...times(3, 5, 7)], names);
    expect([classes, otherClasses, counts.length, mistakes.length]).toEqual([names.slice(980), 980, 21, 10]);
    expect(sum(counts.flat())).toBe(outcomes.length + 3);
    expect(mistakes[0]).toEqual({ actual: 'c5', predicted: 'c7', rows: 3 });
  });
});

describe('residuals', () => {
  it('show which predictions are too low', () => {
    expect(residualsOf([...times(20, 13, 10), ...times(20, 1, 2), ...times(1, 1, Number.NaN)])).toMatchObject({
      low: -1,
      high: 3,
      groups: [
        { rows: 20, predicted: 2, median: -1 },
        { rows: 20, predicted: 10, median: 3 },
      ],
    });
  });

  it.each([
    [19, 0],
    [5000, 20],
  ])('of %i rows have %i groups', (rows, groups) => {
    expect(residualsOf(times(rows, 1, 2))?.groups).toHaveLength(groups);
  });
});

describe('the analysis of a learner', () => {
  const data = Buffer.from(patients(1, 600));
  const reading = { source: { configMap: { name: 'a', key: 'a.csv' } }, split: { testRows: 100 } };

  it('agrees with its metrics, and compares them with the most frequent class', async () => {
    const rare = Buffer.from(
      ['x,y', ...Array.from({ length: 600 }, (_, x) => `${x},${x < 120 ? 'few' : 'many'}`)].join('\n'),
    );
    const learner = await engine({ spec: TrainingSpec.parse({ data: reading }), data: rare });
    const { metrics, baseline, confusion } = learner.analyze(learner.snapshot());
    const { counts, classes } = confusion!;
    expect(metrics).toEqual(learner.evaluate().metrics);
    expect(sum(counts.map((row, at) => row[at]!)) / 100).toBe(metrics.accuracy);
    expect(baseline).toMatchObject({
      answer: 'many',
      metrics: { accuracy: sum(counts[classes.indexOf('many')]!) / 100, auc: 0.5 },
    });
  });

  it('compares a regression with the mean, in the unit of the labels', async () => {
    const learner = await engine({
      spec: TrainingSpec.parse({ task: 'regression', data: { ...reading, label: 'age' } }),
      data,
    });
    const { baseline, residuals } = learner.analyze(learner.snapshot());
    expect(baseline).toMatchObject({ answer: expect.closeTo(50, -1), metrics: { r2: expect.closeTo(0, 1) } });
    expect(residuals!.high - residuals!.low).toBeGreaterThan(30);
  });

  it('does not depend on private rows', async () => {
    const spec = TrainingSpec.parse({
      data: { ...reading, partition: 'own' },
      learning: { privacy: { epsilon: '1' } },
    });
    const one = await engine({ spec, data, ownData: Buffer.from(patients(2, 100)) });
    const other = await engine({ spec, data, ownData: Buffer.from(patients(3, 300).replaceAll('well', 'ill')) });
    expect(other.analyze(one.snapshot())).toEqual(one.analyze(one.snapshot()));
  });
});
