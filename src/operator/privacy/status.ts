import { type ModelStatus, REASONS } from '../../api/index.ts';
import { budgetOf } from '../../learning/privacy/budget.ts';
import type { ModelWorld, RecentReport } from '../model/world.ts';
import { type DesiredCondition, falseCondition } from '../reconcile/conditions.ts';

/** Message of condition Learning at the end of the budget. */
export const BUDGET_SPENT =
  'Training has stopped because the budget of learning.privacy is spent. Validators still merge, vote and serve.';

/** The count never falls. */
const spentSteps = ({ model, leasedSteps = 0 }: ModelWorld): number =>
  Math.max(leasedSteps, model.status?.privacy?.spentSteps ?? 0);

export function privacyStatus(world: ModelWorld): Pick<ModelStatus, 'privacy'> {
  const { privacy } = world.model.spec.learning;
  if (privacy === undefined) return {};
  const { noiseMultiplier, epsilonAfter } = budgetOf(privacy);
  const steps = spentSteps(world);
  // Rounded up, so that it remains a bound.
  const epsilon = Math.min(Number(privacy.epsilon), Math.ceil(epsilonAfter(steps) * 1000) / 1000);
  return { privacy: { spentEpsilon: String(epsilon), spentSteps: steps, noiseMultiplier: String(noiseMultiplier) } };
}

/** Condition Learning once all steps are leased, and no validator has any left; undefined before. */
export function budgetSpent(world: ModelWorld, reports: readonly RecentReport[]): DesiredCondition | undefined {
  const { privacy } = world.model.spec.learning;
  if (privacy === undefined || spentSteps(world) < privacy.steps) return undefined;
  const hasSteps = reports.some(
    ({ report: { privacy: lease } }) => lease !== undefined && (lease.left > 0 || lease.seen < privacy.steps),
  );
  return hasSteps ? undefined : falseCondition('Learning', REASONS.PrivacyBudgetSpent, BUDGET_SPENT);
}

/** Condition Learning of a model that nobody trains because no steps are leased; undefined if that is not the cause. */
export function waitsForLease(reports: readonly RecentReport[]): DesiredCondition | undefined {
  const leases = reports.flatMap(({ report }) => report.privacy ?? []);
  if (leases.length === 0 || leases.some(({ left }) => left > 0)) return undefined;
  return falseCondition(
    'Learning',
    REASONS.Pending,
    'Steps of learning.privacy are leased once most validators have read their data, and none is still reading. See kubectl get vn.',
  );
}
