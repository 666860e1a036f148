/** How far the metrics on the test rows can be trusted: their intervals, the figures of the weakest classes, and warnings. Pure. */
import { EVALUATION_LIMITS, METRIC_NAMES, type MetricName, type Metrics } from '../../../../../api/index.ts';
import { type Estimate, estimatesOf } from '../../../task/estimates.ts';
import { type Resampling, unitsOf } from '../../../task/resampling.ts';
import { warningsOf } from '../../../task/score-warnings.ts';
import type { ScoredRows } from '../../../task/scored-rows.ts';
import { type ClassScores, scoresOf } from '../../../task/scores.ts';
import type { ErrorAnalysis } from '../../../types.ts';

/** What weights have given for the test rows. All lists have an item for each row. */
export interface Measured {
  readonly metrics: Metrics;
  readonly losses: readonly number[];
  /** How much each row counts in the mean loss. */
  readonly weights: readonly number[];
  /** Absent for generation. */
  readonly scored?: ScoredRows | undefined;
}

type Estimates = Readonly<Partial<Record<MetricName, Estimate | undefined>>>;

export function certaintyOf(
  measured: Measured,
  resampling: Resampling,
): Pick<ErrorAnalysis, 'intervals' | 'resampled' | 'classes' | 'warnings'> {
  const { metrics, losses, scored } = measured;
  const rows = losses.length;
  if (rows === 0) return {};
  const scores = scored && scoresOf(scored, resampling);
  const estimates: Estimates = { ...scores?.metrics, ...lossEstimates(measured, resampling) };
  const intervals = METRIC_NAMES.flatMap((name) => {
    const { low = Number.NaN, high = Number.NaN } = estimates[name] ?? {};
    return metrics[name] !== undefined && Number.isFinite(high - low) ? [[name, { low, high }] as const] : [];
  });
  const resampled = { unit: resampling.unit, count: unitsOf(rows, resampling).units };
  return {
    intervals: Object.fromEntries(intervals),
    resampled,
    ...(scored?.task === 'classification' && { classes: weakestOf(scores?.classes ?? []) }),
    warnings: [...warningsOf(scores ?? { metrics: {}, classes: [] }, resampled)],
  };
}

function lossEstimates({ losses, weights }: Measured, resampling: Resampling): Estimates {
  const [LOSS, WEIGHT] = [0, 1];
  const add = (row: number, sums: Float64Array): void => {
    const weight = weights[row] as number;
    sums[LOSS] = (sums[LOSS] as number) + weight * (losses[row] as number);
    sums[WEIGHT] = (sums[WEIGHT] as number) + weight;
  };
  const statistic = (sums: Float64Array): number => (sums[LOSS] as number) / (sums[WEIGHT] as number);
  const [loss] = estimatesOf({ rows: losses.length, size: 2, add }, [{ statistic, kind: 'error' }], resampling);
  if (loss?.low === undefined || loss.high === undefined) return {};
  return { loss, perplexity: { value: Math.exp(loss.value), low: Math.exp(loss.low), high: Math.exp(loss.high) } };
}

/** First the classes that are never predicted although rows have them, and then the others from the rarest on. */
function weakestOf(classes: readonly ClassScores[]): ClassScores[] {
  const isMissed = ({ rows, predicted }: ClassScores): number => Number(rows > 0 && predicted === 0);
  return classes.toSorted((a, b) => isMissed(b) - isMissed(a) || a.rows - b.rows).slice(0, EVALUATION_LIMITS.classes);
}
