/** Names and formats of metrics. Pure; the server uses it too. */
import type { ClassSummary, MetricName, Metrics } from '../page-state.ts';
import { measure, share } from './format.ts';

/** All metrics in the order in which they are shown. A score is at most 1, and higher is better. */
const METRICS: Readonly<Record<MetricName, { readonly label: string; readonly isScore: boolean }>> = {
  accuracy: { label: 'accuracy', isScore: true },
  balancedAccuracy: { label: 'balanced accuracy', isScore: true },
  f1: { label: 'F1', isScore: true },
  auc: { label: 'AUC', isScore: true },
  r2: { label: 'R²', isScore: true },
  rmse: { label: 'RMSE', isScore: false },
  mae: { label: 'MAE', isScore: false },
  perplexity: { label: 'perplexity', isScore: false },
  loss: { label: 'loss', isScore: false },
};

export const metricNames = Object.keys(METRICS) as readonly MetricName[];

export const isScore = (metric: MetricName): boolean => METRICS[metric].isScore;

/** The name within a sentence. F1 says what it is about, if the classes are known: `F1 of "fraud"`, or `macro F1` for more than two. */
export function metricLabel(metric: MetricName, classes?: ClassSummary, metrics: Metrics = {}): string {
  if (metric !== 'f1' || classes === undefined) return METRICS[metric].label;
  if (classes.positive !== undefined) return `F1 of "${classes.positive}"`;
  // Only two classes have an AUC. So these are the metrics of a version from earlier data, whose classes are not known.
  return metrics.auc === undefined ? 'macro F1' : METRICS.f1.label;
}

/** The name as a heading. */
export const metricTitle = (metric: MetricName, classes?: ClassSummary, metrics?: Metrics): string =>
  metricLabel(metric, classes, metrics).replace(/^./, (first) => first.toUpperCase());

export const metricValue = (metric: MetricName, value: number | undefined): string =>
  isScore(metric) ? share(value) : measure(value);

/** The known metrics: `R² 0.871, RMSE 3.21`. */
export const metricsText = (metrics: Metrics, classes?: ClassSummary): string =>
  metricNames
    .filter((metric) => metrics[metric] !== undefined)
    .map((metric) => `${metricLabel(metric, classes, metrics)} ${metricValue(metric, metrics[metric])}`)
    .join(', ');
