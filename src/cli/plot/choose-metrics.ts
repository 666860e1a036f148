/** Decides which panels `murmur plot` draws. Pure. */
import {
  isTrained,
  METRIC_NAMES,
  type MetricName,
  type Model,
  metricOf,
  TASK_METRICS,
  type TaskName,
  trainingMetricsOf,
} from '../../api/index.ts';
import { usageError } from '../../client/errors.ts';
import type { Sample } from './fetch-curves.ts';

export type PlotMetric = MetricName | 'divergence';

export const DEFAULT_METRICS: Readonly<Record<TaskName, readonly PlotMetric[]>> = {
  classification: ['accuracy', 'loss', 'divergence'],
  regression: ['r2', 'rmse', 'mae', 'divergence'],
  embedding: [],
  generation: ['perplexity', 'loss', 'divergence'],
};

/**
 * The requested metrics, or else the target's metric and the defaults of the task.
 * @param requested names separated by commas
 * @throws CommandError (usage) if the model's task has no such metric
 */
export function chooseMetrics(model: Model, requested: string | undefined): readonly PlotMetric[] {
  const { metadata, spec } = model;
  const { task = 'classification', learning } = spec;
  const ofCode = spec.code && metricsOfCode(model);
  if (!isTrained(spec)) {
    throw usageError(
      `Model ${metadata.name} has no learning curves: it has no data, so it is not trained.`,
      'Plot a Model with data.',
    );
  }
  if (requested === undefined) {
    const [defaults, target] = [ofCode ?? DEFAULT_METRICS[task], learning.target?.metric];
    return target === undefined || defaults.includes(target) ? defaults : [target, ...defaults];
  }
  const known: readonly PlotMetric[] = ofCode ?? [...TASK_METRICS[task], 'divergence'];
  const chosen = requested.split(',').map((name) => {
    const metric = known.find((one) => one.toLowerCase() === name.trim().toLowerCase());
    if (metric !== undefined) return metric;
    throw usageError(
      `Model ${metadata.name} has no metric "${name}": ${ofCode === undefined ? `its task is ${task}` : 'its code does not report it'}.`,
      `Set --metric to one or more of: ${known.join(',')}`,
    );
  });
  return [...new Set(chosen)];
}

/** Code has no task, and reports the metrics that it likes. */
function metricsOfCode(model: Model): readonly PlotMetric[] {
  const reported = trainingMetricsOf(model);
  return [...METRIC_NAMES.filter((name) => name === 'loss' || reported[name] !== undefined), 'divergence'];
}

/** The value of a metric at one point; undefined if it was not measured. */
export const valueAt = (point: Sample, metric: PlotMetric): number | undefined =>
  metric === 'divergence' ? (point.divergence ?? undefined) : metricOf(point, metric);
