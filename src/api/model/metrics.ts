/** Tasks that a model can learn. */
export const TASK_NAMES = ['classification', 'regression'] as const;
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
} as const;
export type MetricName = keyof typeof METRICS;
export const METRIC_NAMES = Object.keys(METRICS) as [MetricName, ...MetricName[]];

/** Finite values of the metrics that apply to a model. */
export type Metrics = { readonly [Name in MetricName]?: number };
