/** Formats the metrics of models. Pure. */
import { isHigherBetter, METRIC_NAMES, type MetricName, type Metrics } from '../../api/index.ts';
import { measure, share } from '../../client/numbers.ts';

export const METRIC_LABELS: Readonly<Record<MetricName, string>> = {
  accuracy: 'accuracy',
  loss: 'loss',
  balancedAccuracy: 'balanced accuracy',
  f1: 'F1',
  auc: 'AUC',
  rmse: 'RMSE',
  mae: 'MAE',
  r2: 'R²',
  perplexity: 'perplexity',
};

/** A score has three decimals, and an error three significant digits. */
export const metricValue = (metric: MetricName, value: number | undefined): string =>
  isHigherBetter(metric) ? share(value) : measure(value);

/** `RMSE 3.21`, or `RMSE -` if it is unknown. */
export const metricText = (metric: MetricName, metrics: Metrics): string =>
  `${METRIC_LABELS[metric]} ${metricValue(metric, metrics[metric])}`;

/** All known metrics, with the loss last: `RMSE 3.21, MAE 2.40, R² 0.871, loss 0.129`. */
export const metricsText = (metrics: Metrics): string =>
  [...METRIC_NAMES.filter((name) => name !== 'loss'), 'loss' as const]
    .filter((name) => metrics[name] !== undefined)
    .map((name) => metricText(name, metrics))
    .join(', ');
