import { hasCommonRounds, type ModelStatus, PRIVACY_LEDGER, type Privacy, REASONS } from '../../api/index.ts';
import { budgetOf } from '../../ml/learning/privacy/budget.ts';
import type { Model } from '../kinds.ts';
import type { Findings } from '../model/findings.ts';
import { BUDGET_SPENT, isEarlyStopped } from '../model/improving.ts';
import type { ModelPart } from '../model/part.ts';
import type { RecentReport } from '../model/world.ts';
import { effectiveSpec } from '../objects/effective-spec.ts';
import { type DesiredCondition, falseCondition } from '../reconcile/conditions.ts';
import type { Standing } from './admission.ts';

export interface Spending {
  /** The spent steps in the stored charter. */
  readonly leasedSteps?: number | undefined;
  /** Those that validators have lost in restarts. */
  readonly lostSteps?: number;
  readonly standing?: Standing | undefined;
}

export function privacyPart(model: Model, { leasedSteps = 0, lostSteps = 0, standing }: Spending = {}): ModelPart {
  const [spec, { status }] = [effectiveSpec(model), model];
  const { privacy } = spec.learning;
  if (privacy === undefined) return {};
  // The counts never fall.
  const steps = Math.max(leasedSteps, status?.privacy?.spentSteps ?? 0);
  const lost = Math.min(steps, Math.max(lostSteps, status?.privacy?.lostSteps ?? 0));
  const shown = {
    ...privacyStatus(privacy, steps, standing),
    ...(lost > 0 && { lostSteps: lost }),
    ...(spec.code !== undefined && { declaredByCode: true }),
  };
  if (standing?.refusal !== undefined) {
    const refusal = { reason: REASONS.PrivacyBudgetExceeded, message: refusalText(model, standing.refusal) };
    return {
      status: { privacy: shown },
      learning: () => falseCondition('Learning', refusal.reason, refusal.message),
      // One that has a version goes on answering with it.
      refusals: status?.version === undefined ? [refusal] : [],
    };
  }
  // The part of the code says when its run has ended, and why.
  if (spec.code !== undefined) return { status: { privacy: shown } };
  const ownEnd = ({ reports }: Findings) => (steps < privacy.steps ? undefined : budgetSpent(privacy, reports));
  return {
    status: { privacy: shown },
    learning(found) {
      const end = ownEnd(found);
      if (end !== undefined && lacksOnlyRows(found)) return { ...end, message: SPENT_WITHOUT_ROWS };
      return hasCommonRounds(spec) ? commonEnd(found, end !== undefined) : end;
    },
    whyIdle: ({ reports }) => waitsForLease(reports),
  };
}

/** Rounded up, so that it remains a bound. */
const roundedUp = (epsilon: number, digits = 3): number => Math.ceil(epsilon * 10 ** digits) / 10 ** digits;

function privacyStatus(privacy: Privacy, steps: number, standing?: Standing): NonNullable<ModelStatus['privacy']> {
  const { noiseMultiplier, epsilonAfter } = budgetOf(privacy);
  const own = epsilonAfter(steps);
  const epsilon = Math.min(Number(privacy.epsilon), roundedUp(own));
  return {
    spentEpsilon: String(epsilon),
    spentSteps: steps,
    noiseMultiplier: String(noiseMultiplier),
    ...(standing && { spentByRows: String(standing.spent > own ? roundedUp(standing.spent) : epsilon) }),
  };
}

function refusalText({ metadata: { name, namespace } }: Model, refusal: NonNullable<Standing['refusal']>): string {
  if (refusal.is === 'damaged')
    return `The entry ${refusal.key} of ConfigMap ${PRIVACY_LEDGER} cannot be read, so nobody knows what the rows have spent. Restore it from a backup.`;
  const { needed, allowed, others } = refusal;
  const total = roundedUp(needed, 2);
  const patch = JSON.stringify({ spec: { learning: { privacy: { totalEpsilon: String(total) } } } });
  const named = `${others.slice(0, 3).join(', ')}${others.length > 3 ? ` and ${others.length - 3} more` : ''}`;
  return (
    `The Model gets no steps: together with the other runs on its rows (${named}), it would take them to an epsilon of ${total}, and ${allowed} is allowed. ` +
    'If its rows are about other people than theirs, give these a name in learning.privacy.otherRows. ' +
    `Or allow that total in learning.privacy.totalEpsilon: kubectl patch mdl ${name} -n ${namespace} --type merge -p '${patch}'`
  );
}

/** Condition Learning after all steps were leased; undefined while a validator has some left. */
function budgetSpent(privacy: Privacy, reports: readonly RecentReport[]): DesiredCondition | undefined {
  const hasSteps = reports.some(
    ({ report: { privacy: lease } }) => lease !== undefined && (lease.left > 0 || lease.seen < privacy.steps),
  );
  return hasSteps ? undefined : falseCondition('Learning', REASONS.PrivacyBudgetSpent, BUDGET_SPENT);
}

const SPENT_WITHOUT_ROWS =
  'The budget of learning.privacy is spent. Validators serve the versions that they have, but need their data to be ready. ' +
  'Sending these again spends nothing.';

const SPENT_BY_OTHERS =
  'Training has ended for all, since other members have spent their budgets of learning.privacy. Steps that are left here stay unspent.';

/** As in a Model that was applied again. A validator without rows cannot tell where its rounds stand, so that is no sign that they go on. */
const lacksOnlyRows = ({ reports, versions }: Findings): boolean =>
  versions.version !== undefined &&
  reports.some(({ report }) => report.lacksOwnFile || report.problem?.reason === REASONS.DataUnreachable) &&
  reports.every(({ report: { commonRounds } }) => commonRounds === undefined || commonRounds.final);

/** Common rounds end for all members at once, also for one that has come late and has steps left. */
function commonEnd(
  { model, commonRounds, improving, reports, versions }: Findings,
  isSpentHere: boolean,
): DesiredCondition | undefined {
  // Rounds whose weights are lost never get a final result.
  if (isSpentHere && versions.version === undefined && versions.lostVersion !== undefined)
    return falseCondition('Learning', REASONS.PrivacyBudgetSpent, BUDGET_SPENT);
  if (!commonRounds?.final) {
    const message = 'The steps of learning.privacy are taken. The result of the rounds is not final yet.';
    return isSpentHere ? falseCondition('Learning', REASONS.Pending, message) : undefined;
  }
  const hasOtherEnd = isEarlyStopped(model, improving) || reports.some(({ report }) => report.isAtTarget);
  if (hasOtherEnd && !isSpentHere) return undefined;
  return falseCondition('Learning', REASONS.PrivacyBudgetSpent, isSpentHere ? BUDGET_SPENT : SPENT_BY_OTHERS);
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
