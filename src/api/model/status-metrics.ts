/** How a status has measured numbers, and the metrics of a Model in it. */
import { METRIC_NAMES, type MetricName, type Metrics } from './metrics.ts';
import type { Model, ModelStatus, WrittenSpec } from './model.ts';

/**
 * A measured number as text for a status, with three significant digits and no exponent: "0.957", "1.24", "12000". Below 0.00005
 * it is "0". Undefined if there is no value.
 */
export function formatMeasurement(value: number | null | undefined): string | undefined {
  if (value === null || value === undefined || !Number.isFinite(value)) return undefined;
  if (Math.abs(value) < 0.00005) return '0';
  const rounded = Number(value.toPrecision(3));
  if (Math.abs(rounded) >= 1) return String(Number(rounded.toFixed(2)));
  return rounded.toFixed(7).replace(/0+$/, '');
}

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
