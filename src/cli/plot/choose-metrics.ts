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
import { type CodeMetric, codeMetricsIn, isCodeMetric, nameOfCodeMetric, valueOfCodeMetric } from '../../ui/index.ts';
import type { Curve, Sample } from './fetch-curves.ts';

export type PlotMetric = MetricName | CodeMetric | 'divergence';

/** Panels of the metrics of code, unless others are named. */
const MAX_DEFAULT_PANELS = 6;

export const DEFAULT_METRICS: Readonly<Record<TaskName, readonly PlotMetric[]>> = {
  classification: ['accuracy', 'loss', 'divergence'],
  regression: ['r2', 'rmse', 'mae', 'divergence'],
  embedding: [],
  generation: ['perplexity', 'loss', 'divergence'],
};

/**
 * The requested metrics, or else the target's metric and the defaults of the task.
 * @param requested names separated by commas
 * @param curves they tell which metrics code has
 * @throws CommandError (usage) if the model's task has no such metric
 */
export function chooseMetrics(
  model: Model,
  requested: string | undefined,
  curves: readonly Curve[] = [],
): readonly PlotMetric[] {
  const { metadata, spec } = model;
  const { task = 'classification', learning } = spec;
  const ofCode = spec.code && metricsOfCode(model, curves);
  if (!isTrained(spec)) {
    throw usageError(
      `Model ${metadata.name} has no learning curves: it has no data, so it is not trained.`,
      'Plot a Model with data.',
    );
  }
  if (requested === undefined) {
    const [defaults, target] = [ofCode?.slice(0, MAX_DEFAULT_PANELS) ?? DEFAULT_METRICS[task], learning.target?.metric];
    return target === undefined || defaults.includes(target) ? defaults : [target, ...defaults];
  }
  const known: readonly PlotMetric[] = ofCode ?? [...TASK_METRICS[task], 'divergence'];
  const chosen = requested.split(',').map((name) => {
    const metric = known.find((one) => plainName(one).toLowerCase() === name.trim().toLowerCase());
    if (metric !== undefined) return metric;
    throw usageError(
      `Model ${metadata.name} has no metric "${name}": ${ofCode === undefined ? `its task is ${task}` : 'its code does not report it'}.`,
      `Set --metric to one or more of: ${known.map(plainName).join(',')}`,
    );
  });
  return [...new Set(chosen)];
}

/** Code has no task, and reports the metrics that it likes. */
function metricsOfCode(model: Model, curves: readonly Curve[]): readonly PlotMetric[] {
  const reported = trainingMetricsOf(model);
  const known = METRIC_NAMES.filter((name) => name === 'loss' || reported[name] !== undefined);
  const others = codeMetricsIn(curves.flatMap(({ points }) => points.map(({ codeMetrics }) => codeMetrics)));
  const isRanked = (one: PlotMetric): boolean => plainName(one) === model.spec.code?.best?.metric;
  return [...known, ...others, 'divergence' as const].sort((a, b) => Number(isRanked(b)) - Number(isRanked(a)));
}

export const plainName = (metric: PlotMetric): string => (isCodeMetric(metric) ? nameOfCodeMetric(metric) : metric);

/** The value of a metric at one point; undefined if it was not measured. */
export function valueAt(point: Sample, metric: PlotMetric): number | undefined {
  if (isCodeMetric(metric)) return valueOfCodeMetric(point.codeMetrics, metric);
  return metric === 'divergence' ? (point.divergence ?? undefined) : metricOf(point, metric);
}
