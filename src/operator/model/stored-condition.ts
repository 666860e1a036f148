import { findCondition, REASONS } from '../../api/index.ts';
import { type DesiredCondition, falseCondition, trueCondition } from '../reconcile/conditions.ts';
import { unchangedCondition } from '../reconcile/reported-conditions.ts';
import type { Findings } from './findings.ts';
import { notStored } from './pretrained-condition.ts';
import { readyAsleep } from './rest-conditions.ts';
import { stillLoading } from './working-condition.ts';
import { counts } from './world.ts';

/** Reasons of a ModelShard that do not go away by copying. */
const SHORTAGES = [REASONS.CapacityExceeded, REASONS.InsufficientMemory, REASONS.UnderReplicated] as const;

/** Condition Ready of a Model without data and without errors: it is stored, replicated and served. It needs no quorum. */
export function storedCondition(
  found: Findings,
  replicated: DesiredCondition,
  serving: DesiredCondition,
): DesiredCondition {
  const { model, learners, shards, reports, isWaiting, listening } = found;
  const { network } = model.spec;
  const validators = learners.filter(counts).length;
  if (serving.reason === REASONS.TooFewValidators) return { ...serving, type: 'Ready' };
  if (validators === 0) {
    return falseCondition(
      'Ready',
      REASONS.TooFewValidators,
      `Network ${network} has no validators. Create a ValidatorFleet with template.spec.network: ${network}.`,
    );
  }
  if (reports.length === 0) {
    if (isWaiting) return unchangedCondition(model, 'Ready');
    return falseCondition(
      'Ready',
      listening ? REASONS.NoReports : REASONS.InProgress,
      `None of the ${validators} validators in network ${network} is reporting on the current spec of this model. See kubectl get vn.`,
    );
  }
  const pending = notStored(found);
  if (pending !== undefined) return pending;
  if (replicated.status !== 'True') {
    const shortage = SHORTAGES.find((one) => shards.some((shard) => findCondition(shard, 'Ready')?.reason === one));
    return falseCondition('Ready', shortage ?? REASONS.InProgress, replicated.message);
  }
  if (serving.reason === REASONS.Asleep) return readyAsleep(found, serving);
  if (serving.status !== 'True') return falseCondition('Ready', serving.reason, serving.message);
  return (
    stillLoading(found) ??
    trueCondition('Ready', REASONS.Reconciled, 'The pretrained model is stored, replicated and served.')
  );
}
