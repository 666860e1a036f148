import {
  formatMeasurement,
  isClearlyShort,
  judgeTarget,
  type ModelStatus,
  meets,
  type Target,
  type TargetState,
} from '../../api/index.ts';
import { defined, durationText } from '../../lib/base/index.ts';
import type { Model } from '../kinds.ts';
import { timeText } from '../reconcile/time-text.ts';
import { type Point, timeLeft } from './learning-curve.ts';

/** The part of a Model's status that is about its target. */
export type TargetProgress = Pick<ModelStatus, 'startedAt' | 'target'>;

type TargetStatus = NonNullable<ModelStatus['target']>;

/**
 * When training began, which is recorded at the first update. Unknown for a model that had updates before this was recorded.
 * @param age largest number of updates on any validator
 */
export function startedAt(before: ModelStatus | undefined, age: number, now: number): TargetProgress {
  if (before?.startedAt !== undefined) return { startedAt: before.startedAt };
  return age > 0 && (before?.updates ?? 0) === 0 ? { startedAt: timeText(now) } : {};
}

/** What the progress depends on. */
export interface TargetWorld {
  readonly before: ModelStatus | undefined;
  readonly started: TargetProgress;
  /** Of all validators that are not being deleted; undefined for one that is not reporting. */
  readonly values: readonly (number | null | undefined)[];
  readonly curve: readonly Point[];
  /** All validators have stopped because they have seen the target reached. The operator may have missed that moment. */
  readonly haveStopped?: boolean;
  /** The served version misses the target, or a validator trains on for one that meets it. */
  readonly isMissed?: boolean;
  /** Unix ms. */
  readonly now: number;
}

/** How far the model is from its target. What was recorded for another target is dropped. */
export function targetProgress(
  target: Target,
  { before, started, values, curve, haveStopped, isMissed, now }: TargetWorld,
): TargetStatus {
  const { metric, value } = target;
  const same = before?.target?.metric === metric && before.target.value === value ? before.target : undefined;
  const isReached = haveStopped === true && !values.some((one) => isClearlyShort(target, one));
  const standing: TargetState = isMissed
    ? { reached: false }
    : judgeTarget(target, isReached ? { reached: true } : standingOf(same), values, now);
  const beginning = Date.parse(started.startedAt ?? '');
  const reachedAt = same?.reachedAt ?? (standing.reached ? timeText(now) : undefined);
  // Computed from the recorded text, so that it never changes.
  const taken = same?.secondsTaken ?? secondsBetween(beginning, Date.parse(reachedAt ?? ''));
  const left = standing.reached ? undefined : roundSeconds(timeLeft(curve, target, beginning, now));
  const summary = summaryOf(standing.reached ? taken : undefined, left);
  return {
    metric,
    value,
    reached: standing.reached,
    ...defined({ reachedAt, secondsTaken: taken, secondsLeft: left }),
    ...(standing.shortSince === undefined ? {} : { shortSince: timeText(standing.shortSince) }),
    ...defined({ summary }),
  };
}

/** The value of the served version, if it misses the target. A status has three digits, so the target is rounded alike. */
export function shortfallOf(target: Target | undefined, served: ModelStatus['metrics']): string | undefined {
  const value = target && served?.[target.metric];
  if (target === undefined || value === undefined) return undefined;
  const rounded = { ...target, value: formatMeasurement(Number(target.value)) ?? target.value };
  return meets(rounded, Number(value)) ? undefined : value;
}

/** Whether the target is reached. */
export const reachedOf = (target: ModelStatus['target']): boolean => target?.reached === true;

/** Whether validators have stopped training because the target is reached. */
export const isTrainingStopped = ({ spec }: Pick<Model, 'spec'>, { target }: TargetProgress): boolean =>
  spec.learning.stopAtTarget === true && reachedOf(target);

function standingOf(status: TargetStatus | undefined): TargetState | undefined {
  if (status === undefined) return undefined;
  const shortSince = Date.parse(status.shortSince ?? '');
  return { reached: status.reached, ...(Number.isFinite(shortSince) ? { shortSince } : {}) };
}

const secondsBetween = (from: number, to: number): number | undefined =>
  Number.isFinite(to - from) && to >= from ? Math.round((to - from) / 1000) : undefined;

/** Rounded to two digits, so that the estimate does not change all the time. */
const roundSeconds = (ms: number | undefined): number | undefined =>
  ms === undefined ? undefined : Math.max(1, Math.round(Number((ms / 1000).toPrecision(2))));

function summaryOf(taken: number | undefined, left: number | undefined): string | undefined {
  if (taken !== undefined) return durationText(taken * 1000);
  return left === undefined ? undefined : `about ${durationText(left * 1000)} left`;
}
