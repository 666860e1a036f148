/** Reads the metrics of a Model from its status, for display. */
import { METRIC_NAMES, type MetricName, type Metrics } from './metrics.ts';
import type { Model, ModelStatus, WrittenSpec } from './model.ts';

/** The finite values among metrics that a status has as text. */
export function parseMetrics(texts: ModelStatus['metrics']): Metrics {
  return Object.fromEntries(
    METRIC_NAMES.flatMap((name) => {
      const value = Number(texts?.[name] || Number.NaN);
      return Number.isFinite(value) ? [[name, value]] : [];
    }),
  );
}

/** The metrics of the weights in training. The loss is the mean of all validators, and the others are their worst values. */
export const trainingMetricsOf = ({ status }: Pick<Model, 'status'>): Metrics =>
  parseMetrics({
    ...status?.metrics,
    accuracy: status?.accuracy ?? status?.metrics?.accuracy,
    loss: status?.loss ?? status?.metrics?.loss,
  });

/** The metric that is shown first: that of the target, else that of the task. The loss is the only one that all code reports. */
export function mainMetricOf({ task, code, learning }: WrittenSpec): MetricName {
  if (learning.target !== undefined) return learning.target.metric;
  if (code !== undefined) return METRIC_NAMES.find((name) => name === code.best?.metric) ?? 'loss';
  return task === 'regression' ? 'r2' : task === 'generation' ? 'perplexity' : 'accuracy';
}
