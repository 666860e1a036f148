/** The names of metrics as people read them. The web page loads this file too, so it imports only types. */
import type { ClassSummary } from './classes.ts';
import type { MetricName, Metrics } from './metrics.ts';

const LABELS: Readonly<Record<MetricName, string>> = {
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

/** The name within a sentence. F1 says what it is about, if the classes are known: `F1 of "fraud"`, or `macro F1` for more than two. */
export function metricLabel(metric: MetricName, classes?: ClassSummary, metrics: Metrics = {}): string {
  if (metric !== 'f1' || classes === undefined) return LABELS[metric];
  if (classes.positive !== undefined) return `F1 of "${classes.positive}"`;
  // Only two classes have an AUC. So these are the metrics of a version from earlier data, whose classes are not known.
  return metrics.auc === undefined ? 'macro F1' : LABELS.f1;
}
