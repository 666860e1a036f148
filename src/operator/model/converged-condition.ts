/** Condition Converged of a Model. Pure. */
import { meets, metricOf, REASONS } from '../../api/index.ts';
import { type DesiredCondition, falseCondition, trueCondition, unknownCondition } from '../reconcile/conditions.ts';
import { unchangedCondition } from '../reconcile/reported-conditions.ts';
import type { Findings } from './findings.ts';
import { stopped } from './rest-conditions.ts';
import { reachedOf } from './target-progress.ts';
import { counts, isScaledToZero } from './world.ts';

export function convergedCondition(found: Findings): DesiredCondition {
  const { model, learners, reports, goal, isWaiting } = found;
  const { target } = model.spec.learning;
  if (target === undefined) return unknownCondition('Converged', REASONS.Pending, 'learning.target is not set.');
  const wanted = `${target.metric} ${target.value}`;
  const isReached = reachedOf(goal.target);
  if (isScaledToZero(found)) {
    return isReached
      ? trueCondition(
          'Converged',
          REASONS.TargetReached,
          `All validators had reached ${wanted} before they were scaled to zero.`,
        )
      : stopped('Converged', found);
  }
  const staying = learners.filter(counts).length;
  if (staying === 0)
    return falseCondition(
      'Converged',
      REASONS.TooFewValidators,
      `Network ${model.spec.network} has no validators to reach ${wanted}.`,
    );
  if (isWaiting && reports.length < staying) return unchangedCondition(model, 'Converged');
  if (found.shortfall !== undefined)
    return falseCondition(
      'Converged',
      REASONS.BelowTarget,
      `The served version has ${target.metric} ${found.shortfall}, which misses the target of ${target.value}.${adviceOnShortfall(found)}`,
    );
  if (isReached && reports.some(({ report }) => report.meetsTarget))
    return trueCondition('Converged', REASONS.TargetReached, `The served weights have reached ${wanted}.`);
  const values = reports.flatMap(({ report }) => metricOf(report, target.metric) ?? []);
  const count = values.filter((value) => meets(target, value)).length;
  const missing = reports.filter(({ report }) => report.meetsTarget === false).length;
  if (missing > 0)
    return falseCondition(
      'Converged',
      REASONS.BelowTarget,
      `${missing} of ${staying} validators have no result that reaches ${wanted} yet. The weights in training reach it on ${count}.`,
    );
  if (!isReached)
    return falseCondition(
      'Converged',
      REASONS.BelowTarget,
      `${count} of ${staying} validators have reached ${wanted}.`,
    );
  if (count === staying)
    return trueCondition('Converged', REASONS.TargetReached, `All ${staying} validators have reached ${wanted}.`);
  const others =
    values.length < staying
      ? `${staying - values.length} have reported no current ${target.metric}`
      : goal.target?.shortSince === undefined
        ? 'the others are close to it'
        : 'the others have fallen below it';
  const message = `All validators had reached ${wanted}. Now ${count} of ${staying} are there, and ${others}.`;
  return trueCondition('Converged', REASONS.TargetReached, message);
}

function adviceOnShortfall({ policy, served, improving }: Findings): string {
  if (policy.kind === 'pinned') return ' It is pinned by serving.version.';
  if (served.heldBack !== undefined) return ' A later one is held back: see condition Promoted.';
  return improving?.reason === REASONS.Plateau
    ? ' Training no longer finds a better one. To accept it, change learning.target.value.'
    : '';
}
