/** Condition Learning of a Model. Pure. */
import { findCondition, REASONS } from '../../api/index.ts';
import type { ModelReport } from '../../network/overlay/index.ts';
import { isSuspended } from '../objects/effective-spec.ts';
import { type DesiredCondition, falseCondition, trueCondition, unknownCondition } from '../reconcile/conditions.ts';
import { unchangedCondition } from '../reconcile/reported-conditions.ts';
import { STUCK_MS } from '../reports/received-report.ts';
import type { Findings } from './findings.ts';
import { EARLY_STOPPED, EPOCHS_COMPLETED, isEarlyStopped, JOB_PAUSED, SUSPENDED, TARGET_REACHED } from './improving.ts';
import { unknownResumeFrom } from './missing-version.ts';
import { isPresentTraining } from './observed-training.ts';
import type { ModelPart } from './part.ts';
import { stopped } from './rest-conditions.ts';
import { isTrainingStopped } from './target-progress.ts';
import { counts, isScaledToZero, recentReports } from './world.ts';

export function learningCondition(found: Findings, parts: readonly ModelPart[]): DesiredCondition {
  const { model, now, reports, goal, isWaiting } = found;
  if (isScaledToZero(found)) return stopped('Learning', found);
  if (reports.length === 0) {
    if (isWaiting) return unchangedCondition(model, 'Learning');
    return recentReports(found).length > 0
      ? unknownCondition('Learning', REASONS.Pending, 'No validator has loaded the current spec yet.')
      : unknownCondition('Learning', REASONS.NoReports, 'No validator is reporting on this model.');
  }
  const unknown = unknownResumeFrom(found);
  if (unknown !== undefined) return unknown;
  if (isSuspended(model) && reports.every(({ report }) => report.isAtRest))
    return falseCondition('Learning', REASONS.Suspended, SUSPENDED);
  const [ofFeature] = parts.flatMap((part) => part.learning?.(found) ?? []);
  if (ofFeature !== undefined) return ofFeature;
  if (areEpochsOver(found)) return falseCondition('Learning', REASONS.EpochsCompleted, EPOCHS_COMPLETED);
  const aged = reports.filter(({ trainedAt }) => trainedAt !== undefined && now - trainedAt < STUCK_MS);
  // The first round of code can take an hour, and counts from when its pod has joined.
  const isResuming = (report: ModelReport): boolean => report.isResuming === true && model.spec.code === undefined;
  const growing = aged.filter(({ report }) => !(report.isAtRest || report.isAtTarget || isResuming(report))).length;
  if (growing > 0)
    return trueCondition(
      'Learning',
      REASONS.Reconciled,
      `${growing} of ${reports.length} validators are training this model.`,
    );
  if (isTrainingStopped(model, goal) || reports.some(({ report }) => report.isAtTarget))
    return falseCondition('Learning', REASONS.TargetReached, TARGET_REACHED);
  if (isEarlyStopped(model, found.improving)) return falseCondition('Learning', REASONS.EarlyStopped, EARLY_STOPPED);
  if (reports.every(({ report }) => report.isPaused)) return falseCondition('Learning', REASONS.JobPaused, JOB_PAUSED);
  const [waiting] = parts.flatMap((part) => part.whyIdle?.(found) ?? []);
  if (waiting !== undefined) return waiting;
  if (aged.length > 0 || reports.every(({ report }) => report.isAtRest))
    return falseCondition('Learning', REASONS.Pending, 'The validators have not taken up training again yet.');
  const { version } = found.versions;
  const isAnyAway = reports.length < found.learners.filter(counts).length;
  if (version !== undefined && isAnyAway && reports.every(({ report }) => isResuming(report)))
    return falseCondition(
      'Learning',
      REASONS.Pending,
      `The validators that run have not gone on from version ${version.age} yet. They may need it from those that are away: see kubectl get vn.`,
    );
  const began = reports.some(({ trainedAt }) => trainedAt !== undefined);
  if (!began && version !== undefined)
    return falseCondition('Learning', REASONS.Pending, `No validator has gone on from version ${version.age} yet.`);
  return began
    ? falseCondition(
        'Learning',
        REASONS.Stuck,
        'No validator has trained this model for a minute. See kubectl get vn and the logs of the pods.',
      )
    : falseCondition('Learning', REASONS.Pending, 'No validator has trained this model yet.');
}

/** A validator that restarts or joins needs some seconds to find that no step is left. The run stays ended meanwhile. */
function areEpochsOver({ model, reports }: Findings): boolean {
  const before = findCondition(model, 'Learning');
  const wereOver = before?.reason === REASONS.EpochsCompleted && isPresentTraining(model, before.observedGeneration);
  const isConfirmed = wereOver && reports.some(({ report }) => report.hasEnded);
  return reports.every(({ report }) => report.hasEnded || (isConfirmed && report.isResuming));
}
