import { findCondition, isTrained, modelUid, REASONS } from '../../api/index.ts';
import { type DesiredCondition, falseCondition } from '../reconcile/conditions.ts';
import { isFresh, modelReport } from '../reports/received-report.ts';
import type { Findings } from './findings.ts';
import { isPresentTraining } from './observed-training.ts';
import { answerOf, UNCERTIFIED } from './served-version.ts';
import { counts, currentReports, isCurrent, type Learner } from './world.ts';

/**
 * Condition Ready while validators still load the model. To become Ready, it must be loaded on all that are reporting: any of them can
 * get the first request, or fail on its data. To stay Ready one is enough, since those that join or restart forward their requests.
 */
export function stillLoading(found: Findings): DesiredCondition | undefined {
  const { model, learners, now } = found;
  const states = learners
    .filter(counts)
    .flatMap((one) => (isFresh(one.received, now) ? [{ node: one.node, step: missingStep(found, one) }] : []));
  const first = states.find(({ step }) => step !== undefined);
  const loaded = states.filter(({ step }) => step === undefined).length;
  const before = findCondition(model, 'Ready');
  const wasReady = before?.status === 'True' && isPresentTraining(model, before.observedGeneration);
  if (first === undefined || (wasReady && loaded > 0)) return undefined;
  return falseCondition(
    'Ready',
    REASONS.InProgress,
    `${loaded} of ${states.length} validators have loaded the model. ${first.node} ${first.step}.`,
  );
}

function missingStep({ model }: Findings, { received, onlyHoldsChunks }: Learner): string | undefined {
  if (onlyHoldsChunks) return 'only holds the chunks while the others are replaced';
  const report = received && modelReport(received, modelUid(model));
  if (report === undefined || !isCurrent(model, report))
    return 'does not run the current spec yet. If this lasts, see its log: its release may be too old for the spec';
  if (!isTrained(model.spec)) return undefined;
  if (report.loading !== undefined) return 'is reading the data';
  // In every release, a loss proves that the data were read and the trainer runs. A closed job has no trainer.
  return report.loss === null && report.isPaused !== true
    ? 'has not read the data and evaluated the model yet'
    : undefined;
}

/** The findings with those that are to compute answers in place of the learners. */
export function amongServing(found: Findings): Findings {
  const { learners, others = [], reports } = found;
  const serving = [...learners, ...others].filter(({ onlyForwards }) => onlyForwards !== true);
  const names = new Set(serving.map(({ node }) => node));
  const all = [...reports, ...currentReports({ ...found, learners: others })];
  return { ...found, learners: serving, others: [], reports: all.filter(({ node }) => names.has(node)) };
}

/** Whether a validator behind the Service answers requests with the weights that the status names. The others forward theirs to it. */
export function isAnswered(found: Findings): boolean {
  const { model, learners, reports, policy, served } = found;
  const named = served.servedVersion?.cid;
  const isRight = (answer: string): boolean => {
    if (policy.kind === 'pinned') return answer === named;
    // While training finds better versions, a server can be one ahead of the status.
    return named === undefined || answer !== UNCERTIFIED || !isTrained(model.spec);
  };
  const current = new Set(reports.map(({ node }) => node));
  return learners.some((learner) => {
    const answer = current.has(learner.node) && learner.isOutOfService !== true ? answerOf(found, learner) : undefined;
    return answer !== undefined && isRight(answer);
  });
}

/** Whether a Model that was ready holds its requests for a version that is being loaded, as at its first version and after a rollback. */
export const isSwitching = ({ model, reports, versions }: Findings): boolean =>
  findCondition(model, 'Ready')?.status === 'True' &&
  versions.lostVersion === undefined &&
  reports.some(({ report }) => report.isServingPending === true);
