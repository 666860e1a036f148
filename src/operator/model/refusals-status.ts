/** `status.refusals` and condition Cooperating of a Model. Pure. */
import {
  findCondition,
  gravestRefusals,
  type PeerRefusal,
  REASONS,
  REFUSALS_FIX,
  refusalsText,
} from '../../api/index.ts';
import { type DesiredCondition, falseCondition, trueCondition } from '../reconcile/conditions.ts';
import { isPresentTraining } from './observed-training.ts';
import { currentReports, type Reported } from './world.ts';

const isStatusCurrent = ({ model }: Reported): boolean =>
  isPresentTraining(model, model.status?.observedTraining?.generation);

/** What is recorded stays while no validator reports. */
export function refusalsOf(world: Reported): PeerRefusal[] {
  const reports = currentReports(world);
  if (reports.length > 0) return gravestRefusals(reports.flatMap(({ report }) => report.dispute?.refusals ?? []));
  return isStatusCurrent(world) ? (world.model.status?.refusals ?? []) : [];
}

/** A Model gets this condition when it is first False. */
export function cooperatingCondition(world: Reported): DesiredCondition | undefined {
  const before = isStatusCurrent(world) ? findCondition(world.model, 'Cooperating') : undefined;
  const [reports, refusals] = [currentReports(world), refusalsOf(world)];
  const deadlocked = reports.filter(({ report }) => report.dispute?.isDeadlocked).length;
  if (reports.length === 0 ? before?.reason === REASONS.VersionsRejected : 2 * deadlocked > reports.length) {
    const message = `No new version is certified. ${refusalsText(refusals)} ${REFUSALS_FIX}`;
    return falseCondition('Cooperating', REASONS.VersionsRejected, message);
  }
  const lasting = refusals.filter((one) => one.lasting);
  if (lasting.length > 0)
    return falseCondition('Cooperating', REASONS.WeightsRefused, `${refusalsText(lasting)} ${REFUSALS_FIX}`);
  return before && trueCondition('Cooperating', REASONS.Reconciled, 'No validator keeps refusing another one.');
}
