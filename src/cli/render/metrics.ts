/** Formats the metrics of models. Pure. */
import {
  type ClassSummary,
  isHigherBetter,
  METRIC_NAMES,
  type MetricName,
  type Metrics,
  metricLabel,
} from '../../api/index.ts';
import { measure, share } from '../../client/numbers.ts';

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

/** Those of the weights in training. Code has the mean loss of its sites, and the other metrics of the worst one. */
export function trainingMetricsText(
  metrics: Metrics,
  code: { readonly sites?: readonly unknown[] | undefined } | undefined,
  classes?: ClassSummary,
): string {
  if ((code?.sites?.length ?? 0) < 2) return metricsText(metrics, classes);
  const { loss, ...others } = metrics;
  const [worst, mean] = [metricsText(others), metricsText(loss === undefined ? {} : { loss })];
  return [worst && `${worst} (worst site)`, mean && `${mean} (mean)`].filter(Boolean).join(', ');
}
