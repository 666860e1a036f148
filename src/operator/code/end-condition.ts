/** Condition Learning of a Model whose code has finished its run. Pure. */

import { type ModelStatus, REASONS } from '../../api/index.ts';
import type { Findings } from '../model/findings.ts';
import { EARLY_STOPPED, isEarlyStopped } from '../model/improving.ts';
import { effectiveSpec } from '../objects/effective-spec.ts';
import { type DesiredCondition, falseCondition } from '../reconcile/conditions.ts';
import { isBudgetSpent } from './run.ts';

type CodeStatus = NonNullable<ModelStatus['code']>;

const MESSAGES = {
  RoundsCompleted:
    'The code has trained all its rounds. Get the weights with murmur pull. To train on, raise code.rounds.',
  TargetReached:
    'Training has stopped because the target is reached. Get the weights with murmur pull. To train on, change learning.target, or remove learning.stopAtTarget.',
  PrivacyBudgetSpent:
    'Training has stopped because the budget of learning.privacy is spent. Get the weights with murmur pull.',
  EarlyStopped: EARLY_STOPPED,
} as const;

export function endCondition(code: CodeStatus, found: Findings): DesiredCondition {
  const reason = whyEnded(code, found);
  const { leftOut = [] } = code;
  const without =
    leftOut.length === 0
      ? ''
      : ` The run has ended without ${leftOut.join(', ')}, where no code was working. The weights may lack what those rows would have taught.`;
  return falseCondition('Learning', reason, `${MESSAGES[reason]}${without}`);
}

function whyEnded({ round = 0, rounds }: CodeStatus, { model, improving }: Findings): keyof typeof MESSAGES {
  const { stopAtTarget, earlyStopping } = effectiveSpec(model).learning;
  if (isBudgetSpent(model)) return REASONS.PrivacyBudgetSpent;
  if (rounds !== undefined && round >= rounds) return REASONS.RoundsCompleted;
  if (stopAtTarget === true && !isEarlyStopped(model, improving)) return REASONS.TargetReached;
  return earlyStopping === undefined ? REASONS.RoundsCompleted : REASONS.EarlyStopped;
}
