import { findCondition, NODE_CONDITIONS, REASONS } from '../../api/index.ts';
import { type DesiredCondition, falseCondition, trueCondition, unknownCondition } from '../reconcile/conditions.ts';
import { knownReason, unchangedCondition } from '../reconcile/reported-conditions.ts';
import { isFresh } from '../reports/received-report.ts';
import type { NodeWorld } from './world.ts';

const TYPE = NODE_CONDITIONS.OwnDataFit;

type World = Pick<NodeWorld, 'node' | 'hasOwnFiles' | 'received' | 'listening' | 'now'>;

/** Condition OwnDataFit, unless the validator has never had own data. It is a warning, so Ready does not depend on it. */
export function ownDataConditions(world: World): readonly DesiredCondition[] {
  if (world.node.spec.data !== undefined || world.hasOwnFiles) return [reportedCondition(world)];
  const isRecorded = findCondition(world.node, TYPE) !== undefined;
  return isRecorded ? [trueCondition(TYPE, REASONS.Reconciled, 'The validator has no own data.')] : [];
}

function reportedCondition({ node, received, listening, now }: World): DesiredCondition {
  if (!isFresh(received, now)) {
    if (!listening) return unchangedCondition(node, TYPE);
    return unknownCondition(TYPE, REASONS.NoReports, 'The validator is not reporting.');
  }
  const { problems, models } = received.report;
  const warning = problems.find(
    ({ reason }) => reason === REASONS.OwnDataOutdated || reason === REASONS.OwnDataMismatch,
  );
  if (warning !== undefined) return falseCondition(TYPE, knownReason(warning.reason, REASONS.Stuck), warning.message);
  if (models.some(({ privacy }) => privacy !== undefined)) {
    const message = 'With learning.privacy, warnings are only in the log of the validator: see murmur logs.';
    return unknownCondition(TYPE, REASONS.Reconciled, message);
  }
  if (models.some(({ ownDataAge, problem }) => ownDataAge !== undefined && problem === undefined))
    return trueCondition(TYPE, REASONS.Reconciled, 'No warnings.');
  return unknownCondition(TYPE, REASONS.Pending, 'The own data have not been checked yet.');
}
