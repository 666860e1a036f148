/** Formats the metrics of models. Pure. */
import { type ClassSummary, isHigherBetter, METRIC_NAMES, type MetricName, type Metrics } from '../../api/index.ts';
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

/** F1 says what it is about, if the classes are known: `F1 of "fraud"`, or `macro F1` for the mean of more than two. */
export function metricLabel(metric: MetricName, classes: ClassSummary | undefined, metrics: Metrics = {}): string {
  if (metric !== 'f1' || classes === undefined) return METRIC_LABELS[metric];
  if (classes.positive !== undefined) return `F1 of "${classes.positive}"`;
  // Only two classes have an AUC. So these are the metrics of a version from earlier data, whose classes are not known.
  return metrics.auc === undefined ? 'macro F1' : METRIC_LABELS.f1;
}

/** A score has three decimals, and an error three significant digits. */
export const metricValue = (metric: MetricName, value: number | undefined): string =>
  isHigherBetter(metric) ? share(value) : measure(value);

/** `RMSE 3.21`, or `RMSE -` if it is unknown. */
export const metricText = (metric: MetricName, metrics: Metrics, classes?: ClassSummary): string =>
  `${metricLabel(metric, classes, metrics)} ${metricValue(metric, metrics[metric])}`;

/** All known metrics, with the loss last: `RMSE 3.21, MAE 2.40, R² 0.871, loss 0.129`. */
export const metricsText = (metrics: Metrics, classes?: ClassSummary): string =>
  [...METRIC_NAMES.filter((name) => name !== 'loss'), 'loss' as const]
    .filter((name) => metrics[name] !== undefined)
    .map((name) => metricText(name, metrics, classes))
    .join(', ');
