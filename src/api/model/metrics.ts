/** Tasks of models. `embedding` and `generation` need a pretrained model. */
export const TASK_NAMES = ['classification', 'regression', 'embedding', 'generation'] as const;
export type TaskName = (typeof TASK_NAMES)[number];

/** The metrics of all tasks, and whether a higher or a lower value is better. */
export const METRICS = {
  accuracy: 'higher',
  loss: 'lower',
  balancedAccuracy: 'higher',
  f1: 'higher',
  auc: 'higher',
  rmse: 'lower',
  mae: 'lower',
  r2: 'higher',
  perplexity: 'lower',
} as const;
export type MetricName = keyof typeof METRICS;
export const METRIC_NAMES = Object.keys(METRICS) as [MetricName, ...MetricName[]];

/** Finite values of the metrics that apply to a model. */
export type Metrics = { readonly [Name in MetricName]?: number };

/** The metrics of each task. `auc` needs exactly two classes. */
export const TASK_METRICS: Readonly<Record<TaskName, readonly MetricName[]>> = {
  classification: ['accuracy', 'loss', 'balancedAccuracy', 'f1', 'auc'],
  regression: ['loss', 'rmse', 'mae', 'r2'],
  embedding: [],
  generation: ['loss', 'perplexity'],
};

/** Those by which the owners of a joint network compare their results, in the order of preference. */
export const OWNER_METRICS: readonly MetricName[] = ['accuracy', 'r2', 'perplexity', 'loss', 'auc'];

/** Whether higher values of a metric are better. The best value of such a metric is 1. */
export const isHigherBetter = (metric: MetricName): boolean => METRICS[metric] === 'higher';

/** An evaluation or a report. Releases up to 0.2.0 report accuracy and loss only. */
export interface Measurements {
  readonly accuracy?: number | null | undefined;
  readonly loss?: number | null | undefined;
  readonly metrics?: Metrics | undefined;
}

/** The value of a metric; undefined if it was not measured or is not finite. */
export function metricOf(measured: Measurements | undefined, metric: MetricName): number | undefined {
  const direct = metric === 'accuracy' || metric === 'loss' ? measured?.[metric] : undefined;
  const value = direct ?? measured?.metrics?.[metric];
  return Number.isFinite(value) ? value : undefined;
}

/** The worst of some values of a metric; undefined if there are none. */
export function worstOf(metric: MetricName, values: readonly number[]): number | undefined {
  if (values.length === 0) return undefined;
  return isHigherBetter(metric) ? Math.min(...values) : Math.max(...values);
}
