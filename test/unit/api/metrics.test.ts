import { expect, it } from 'vitest';
import { isClearlyShort, meets, metricOf, worstOf } from '../../../src/api/index.ts';

it('a metric is read from a report of any release, if it is finite', () => {
  const report = { accuracy: null, loss: 0.4, metrics: { r2: -0.5 } };
  const names = ['accuracy', 'loss', 'r2', 'auc'] as const;
  expect(names.map((name) => metricOf(report, name))).toEqual([undefined, 0.4, -0.5, undefined]);
  expect([metricOf({ accuracy: Number.NaN }, 'accuracy'), metricOf(undefined, 'loss')]).toEqual([undefined, undefined]);
});

it('the worst value is the lowest score or the highest error', () => {
  expect([worstOf('r2', [0.2, -1]), worstOf('rmse', [3, 7]), worstOf('f1', [])]).toEqual([-1, 7, undefined]);
});

it.each([
  [{ metric: 'r2', value: '0.8' }, [0.81, 0.795, 0.78]],
  [{ metric: 'rmse', value: '2000' }, [1900, 2090, 2110]],
] as const)('the target %o has the direction and the slack of its metric', (target, values) => {
  expect(values.map((value) => meets(target, value))).toEqual([true, false, false]);
  expect(values.map((value) => isClearlyShort(target, value))).toEqual([false, false, true]);
});
