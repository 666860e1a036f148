/** `status.refusals` and condition Cooperating of a Model. Pure. */
import {
  findCondition,
  gravestRefusals,
  type ModelStatus,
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

/** Validators count in memory. What a run of code has left out stays true of its result, so the status keeps it through their restarts. */
export function refusalsOf(world: Reported): PeerRefusal[] {
  const { spec, status } = world.model;
  const reports = currentReports(world);
  const recorded = isStatusCurrent(world) ? (status?.refusals ?? []) : [];
  if (reports.length === 0) return recorded;
  const reported = reports.flatMap(({ report }) => report.dispute?.refusals ?? []);
  if (spec.code === undefined) return gravestRefusals(reported);
  if (status?.code?.uncertified === true) return gravestRefusals([...reported, ...recorded]);
  const isOver = status?.code?.finished !== undefined;
  const kept = recorded.flatMap((one) =>
    one.weights === 0 ? [] : { ...one, versions: 0, lasting: isOver && one.lasting },
  );
  return gravestRefusals([...reported, ...kept]);
}

/** For a run of code that has ended without its last version. */
export const uncertifiedCondition = (type: 'Ready' | 'Learning' | 'Cooperating', world: Reported): DesiredCondition =>
  falseCondition(
    type,
    REASONS.VersionsRejected,
    `The run has ended, but its result could not be certified. ${refusalsText(refusalsOf(world))} ${REFUSALS_FIX}`,
  );

/** A Model gets this condition when it is first False. @param code the next `status.code` */
export function cooperatingCondition(world: Reported, code: ModelStatus['code']): DesiredCondition | undefined {
  if (code?.uncertified === true) return uncertifiedCondition('Cooperating', world);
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
