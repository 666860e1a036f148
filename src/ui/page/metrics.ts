/** Names and formats of metrics. Pure; the server uses it too. */
import type { ClassSummary, MetricName, Metrics } from '../page-state.ts';
import { measure, share } from './format.ts';
import { metricLabel } from './metric-labels.ts';

/** All metrics in the order in which they are shown. A score is at most 1, and higher is better. */
const KINDS: Readonly<Record<MetricName, 'score' | 'error'>> = {
  accuracy: 'score',
  balancedAccuracy: 'score',
  f1: 'score',
  auc: 'score',
  r2: 'score',
  rmse: 'error',
  mae: 'error',
  perplexity: 'error',
  loss: 'error',
};

export const metricNames = Object.keys(KINDS) as readonly MetricName[];

export const isScore = (metric: MetricName): boolean => KINDS[metric] === 'score';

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
