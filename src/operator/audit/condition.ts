import { agreedUidOf, REASONS, unauditedBySpec } from '../../api/index.ts';
import type { Findings } from '../model/findings.ts';
import { counts, isScaledToZero, outdatedLearners } from '../model/world.ts';
import { type DesiredCondition, falseCondition, trueCondition, unknownCondition } from '../reconcile/conditions.ts';
import { unchangedCondition } from '../reconcile/reported-conditions.ts';

/** Whether the work of all validators is audited. Undefined without `learning.audit`. @param hasTallies our validators report audits */
export function auditedCondition(found: Findings, hasTallies: boolean): DesiredCondition | undefined {
  const { model, learners, reports, isWaiting } = found;
  const hasAudits = hasTallies || reports.some(({ report }) => (report.credit?.audited ?? 0) > 0);
  const { network, learning } = model.spec;
  if (learning.audit === undefined) return undefined;
  const bySpec = unauditedBySpec(model.spec);
  if (bySpec !== undefined) return falseCondition('Audited', bySpec.reason, bySpec.message);
  if (isScaledToZero(found))
    return falseCondition('Audited', REASONS.ScaledToZero, `The validators of network ${network} have no pods.`);
  const staying = learners.filter(({ leaving, stopped }) => !leaving && stopped !== true).length;
  // In a joint network, the seats of other owners audit too.
  if (staying < (agreedUidOf(model) === undefined ? 2 : 1)) {
    return falseCondition(
      'Audited',
      REASONS.TooFewValidators,
      `Audits need two validators, but network ${network} has ${staying}. Scale up its ValidatorFleet.`,
    );
  }
  const old = outdatedLearners(found);
  if (old.length > 0) {
    return falseCondition(
      'Audited',
      REASONS.ValidatorsOutdated,
      `${old.length} validators, such as ${old[0]?.node}, run release 0.2.0 or earlier and cannot load models with learning.audit. Upgrade them.`,
    );
  }
  const unaudited = reports.flatMap(({ node, report }) => (report.unaudited ? [{ node, ...report.unaudited }] : []));
  const [first] = unaudited.toSorted((a, b) => (a.node < b.node ? -1 : 1));
  if (first !== undefined) {
    return falseCondition(
      'Audited',
      first.reason,
      `The work of ${unaudited.length} of ${staying} validators is not audited. ${first.node}: ${first.message}`,
    );
  }
  if (isWaiting && (!hasAudits || reports.length < learners.filter(counts).length))
    return unchangedCondition(model, 'Audited');
  if (reports.length === 0)
    return unknownCondition(
      'Audited',
      REASONS.NoReports,
      'No validator is reporting on the current spec of this model.',
    );
  return hasAudits
    ? trueCondition('Audited', REASONS.Reconciled, "Validators repeat samples of each other's updates.")
    : unknownCondition('Audited', REASONS.Pending, 'No update was audited in the last day.');
}
