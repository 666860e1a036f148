/** Decides which panels `murmur plot` draws. Pure. */
import { isTrained, type MetricName, type Model, metricOf, TASK_METRICS, type TaskName } from '../../api/index.ts';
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
export function chooseMetrics({ metadata, spec }: Model, requested: string | undefined): readonly PlotMetric[] {
  const { task = 'classification', learning } = spec;
  if (!isTrained(spec)) {
    throw usageError(
      `Model ${metadata.name} has no learning curves: it has no data, so it is not trained.`,
      'Plot a Model with data.',
    );
  }
  if (requested === undefined) {
    const [defaults, target] = [DEFAULT_METRICS[task], learning.target?.metric];
    return target === undefined || defaults.includes(target) ? defaults : [target, ...defaults];
  }
  const known: readonly PlotMetric[] = [...TASK_METRICS[task], 'divergence'];
  const chosen = requested.split(',').map((name) => {
    const metric = known.find((one) => one.toLowerCase() === name.trim().toLowerCase());
    if (metric !== undefined) return metric;
    throw usageError(
      `Model ${metadata.name} has no metric "${name}": its task is ${task}.`,
      `Set --metric to one or more of: ${known.join(',')}`,
    );
  });
  return [...new Set(chosen)];
}

/** The value of a metric at one point; undefined if it was not measured. */
export const valueAt = (point: Sample, metric: PlotMetric): number | undefined =>
  metric === 'divergence' ? (point.divergence ?? undefined) : metricOf(point, metric);
