import { hasCommonRounds, type ModelStatus, type Privacy, REASONS } from '../../api/index.ts';
import { budgetOf } from '../../ml/learning/privacy/budget.ts';
import type { Model } from '../kinds.ts';
import type { Findings } from '../model/findings.ts';
import { BUDGET_SPENT, isEarlyStopped } from '../model/improving.ts';
import type { ModelPart } from '../model/part.ts';
import type { RecentReport } from '../model/world.ts';
import { effectiveSpec } from '../objects/effective-spec.ts';
import { type DesiredCondition, falseCondition } from '../reconcile/conditions.ts';

/** @param leasedSteps the spent steps in the stored charter */
export function privacyPart(model: Model, leasedSteps = 0): ModelPart {
  const [spec, { status }] = [effectiveSpec(model), model];
  const { privacy } = spec.learning;
  if (privacy === undefined) return {};
  // The count never falls.
  const steps = Math.max(leasedSteps, status?.privacy?.spentSteps ?? 0);
  // The part of the code says when its run has ended, and why.
  if (spec.code !== undefined)
    return { status: { privacy: { ...privacyStatus(privacy, steps), declaredByCode: true } } };
  const ownEnd = ({ reports }: Findings) => (steps < privacy.steps ? undefined : budgetSpent(privacy, reports));
  return {
    status: { privacy: privacyStatus(privacy, steps) },
    learning: (found) => (hasCommonRounds(spec) ? commonEnd(found, ownEnd(found) !== undefined) : ownEnd(found)),
    whyIdle: ({ reports }) => waitsForLease(reports),
  };
}

function privacyStatus(privacy: Privacy, steps: number): NonNullable<ModelStatus['privacy']> {
  const { noiseMultiplier, epsilonAfter } = budgetOf(privacy);
  // Rounded up, so that it remains a bound.
  const epsilon = Math.min(Number(privacy.epsilon), Math.ceil(epsilonAfter(steps) * 1000) / 1000);
  return { spentEpsilon: String(epsilon), spentSteps: steps, noiseMultiplier: String(noiseMultiplier) };
}

/** Condition Learning after all steps were leased; undefined while a validator has some left. */
function budgetSpent(privacy: Privacy, reports: readonly RecentReport[]): DesiredCondition | undefined {
  const hasSteps = reports.some(
    ({ report: { privacy: lease } }) => lease !== undefined && (lease.left > 0 || lease.seen < privacy.steps),
  );
  return hasSteps ? undefined : falseCondition('Learning', REASONS.PrivacyBudgetSpent, BUDGET_SPENT);
}

/** Common rounds end for all members at once, also for one that has come late and has steps left. */
function commonEnd(
  { model, commonRounds, improving, reports }: Findings,
  isSpentHere: boolean,
): DesiredCondition | undefined {
  if (!commonRounds?.final) {
    const message = 'The steps of learning.privacy are taken. The result of the rounds is not final yet.';
    return isSpentHere ? falseCondition('Learning', REASONS.Pending, message) : undefined;
  }
  const hasOtherEnd = isEarlyStopped(model, improving) || reports.some(({ report }) => report.isAtTarget);
  return hasOtherEnd && !isSpentHere ? undefined : falseCondition('Learning', REASONS.PrivacyBudgetSpent, BUDGET_SPENT);
}

/** Condition Learning of a model that nobody trains because no steps are leased; undefined if that is not the cause. */
function waitsForLease(reports: readonly RecentReport[]): DesiredCondition | undefined {
  const leases = reports.flatMap(({ report }) => report.privacy ?? []);
  if (leases.length === 0 || leases.some(({ left }) => left > 0)) return undefined;
  return falseCondition(
    'Learning',
    REASONS.Pending,
    'Steps of learning.privacy are leased once most validators have read their data, and none is still reading. See kubectl get vn.',
  );
}
