import type { Target } from './learning.ts';
import { isHigherBetter } from './metrics.ts';

/** A score, such as accuracy or R², is clearly short of the target if it is this much below it. */
const SCORE_SLACK = 0.01;
/** An error, such as loss or RMSE, is clearly short of the target if it is above it by this share of the target. */
const ERROR_SLACK = 0.05;
/** A target that was reached counts as lost when a validator has been clearly short of it for this long. */
export const SHORT_FOR_MS = 30_000;

/** A measured value; null or undefined if it was not measured or not reported. */
type Measured = number | null | undefined;

/** State of a target, carried from one evaluation to the next. */
export interface TargetState {
  /** The target counts as reached. */
  readonly reached: boolean;
  /** The target was reached, but a validator has been clearly short of it since this time. Any clock in ms */
  readonly shortSince?: number;
}

/** Whether a value reaches the target. */
export const meets = ({ metric, value }: Target, measured: Measured): boolean =>
  typeof measured === 'number' && (isHigherBetter(metric) ? measured >= Number(value) : measured <= Number(value));

/** Whether a value misses the target by more than normal variation. False for an unknown value. */
export function isClearlyShort({ metric, value }: Target, measured: Measured): boolean {
  if (typeof measured !== 'number') return false;
  const bound = Number(value);
  return isHigherBetter(metric) ? measured < bound - SCORE_SLACK : measured > bound * (1 + ERROR_SLACK);
}

/**
 * Whether a target counts as reached, with hysteresis: it is reached once all validators meet it, and lost when one of them
 * has been clearly short of it for {@link SHORT_FOR_MS}. Small variations and missing values do not change it.
 * @param before result of the last call for the same target
 * @param values of all validators that count
 * @param now on the same clock as `shortSince`
 */
export function judgeTarget(
  target: Target,
  before: TargetState | undefined,
  values: readonly Measured[],
  now: number,
): TargetState {
  if (before?.reached !== true) return { reached: values.length > 0 && values.every((value) => meets(target, value)) };
  if (!values.some((value) => isClearlyShort(target, value))) return { reached: true };
  // If the clock was set back, the time starts again.
  const since = Math.min(before.shortSince ?? now, now);
  return now - since < SHORT_FOR_MS ? { reached: true, shortSince: since } : { reached: false };
}
