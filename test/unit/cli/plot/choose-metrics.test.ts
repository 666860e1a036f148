import { expect, it } from 'vitest';
import { chooseMetrics } from '../../../../src/cli/plot/choose-metrics.ts';
import { plot } from '../../../../src/cli/plot/svg.ts';
import { model, regressionModel } from '../fleet/objects.ts';

it('plots the metrics of the task and that of the target by default', () => {
  expect(chooseMetrics(model(), undefined)).toEqual(['accuracy', 'loss', 'divergence']);
  expect(chooseMetrics(model({}, { target: { metric: 'f1', value: '0.9' } }), undefined)[0]).toBe('f1');
  expect(chooseMetrics(regressionModel(), undefined)).toEqual(['r2', 'rmse', 'mae', 'divergence']);
});

it('plots the requested metrics, and refuses those of another task', () => {
  expect(chooseMetrics(regressionModel(), 'RMSE, loss,rmse')).toEqual(['rmse', 'loss']);
  expect(() => chooseMetrics(regressionModel(), 'accuracy')).toThrow(
    'has no metric "accuracy": its task is regression',
  );
});

it('draws a negative R² and large errors within their axes', () => {
  const points = [-40, -0.5].map((r2, at) => ({
    ...{ at: at * 10_000, updates: at, loss: 1 - r2, accuracy: null, divergence: null },
    metrics: { r2, rmse: 2e6 },
  }));
  const svg = plot([{ validator: 'flock-0', points }], {
    model: 'prices',
    metrics: ['r2', 'rmse'],
    width: 960,
    height: 640,
  });
  const texts = [...svg.matchAll(/>([^<]+)<\/text>/g)].map(([, text]) => text);
  expect(texts.slice(1, 11)).toEqual(['R²', '-40', '-35', '-30', '-25', '-20', '-15', '-10', '-5', '0']);
  expect(texts.slice(11, 13)).toEqual(['RMSE', '2M']);
});
