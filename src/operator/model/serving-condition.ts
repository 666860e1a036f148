import {
  findCondition,
  isTrained,
  isVersionNumber,
  PRETRAINED_REASONS,
  REASONS,
  type Reason,
} from '../../api/index.ts';
import { type DesiredCondition, falseCondition, trueCondition, unknownCondition } from '../reconcile/conditions.ts';
import { unchangedCondition } from '../reconcile/reported-conditions.ts';
import type { Findings } from './findings.ts';
import { lostServing } from './lost-conditions.ts';
import { unservedPin } from './missing-version.ts';
import { reportedProblem } from './pretrained-condition.ts';
import { servingAsleep, whyNotStarted } from './rest-conditions.ts';
import { missingStage } from './stages-condition.ts';
import { amongServing, isAnswered, isSwitching } from './working-condition.ts';
import { areAsleep, currentReports, isScaledToZero } from './world.ts';

/** Reasons of Serving that need a change of the spec, of its Secret or of the validators. They are reasons of Ready too. */
export const WRONG_SERVING: ReadonlySet<Reason> = new Set([
  REASONS.ApiKeyMissing,
  REASONS.ApiKeyInvalid,
  REASONS.ValidatorsOutdated,
  REASONS.VersionNotFound,
]);

/** Whether requests to the Service of a Model are answered as its spec says. */
export function servingCondition(all: Findings): DesiredCondition {
  const found = amongServing(all);
  const { model, apiKey, serviceRefusal, reports, isWaiting } = found;
  if (apiKey?.is === 'wrong') return falseCondition('Serving', apiKey.reason, apiKey.message);
  const outdated = outdatedValidators(all);
  const pin = unservedPin(found);
  // Older validators cannot read a number that the operator could not replace by a CID.
  if (outdated !== undefined)
    return pin?.reason === REASONS.VersionNotFound && isVersionNumber(model.spec.serving?.version ?? '')
      ? { ...outdated, message: `${outdated.message} ${pin.message}` }
      : outdated;
  const lost = lostServing(all);
  if (lost !== undefined) return lost;
  if (pin?.reason === REASONS.VersionNotFound) return pin;
  if (serviceRefusal !== undefined) return falseCondition('Serving', serviceRefusal.reason, serviceRefusal.message);
  if (found.learners.length === 0 && (all.learners.length > 0 || all.hasNoShards))
    return falseCondition('Serving', REASONS.TooFewValidators, whyNobody(found));
  // The stages of a pipeline run on validators, whoever answers.
  if (areAsleep(found) || (model.spec.pipeline !== undefined && areAsleep(all))) return servingAsleep(all);
  if (isScaledToZero(found))
    return falseCondition(
      'Serving',
      REASONS.ScaledToZero,
      whyNotStarted(found) ??
        `The validators of network ${model.spec.network} that serve this Model are scaled to zero or suspended.`,
    );
  if (reports.length === 0) {
    if (isWaiting) return unchangedCondition(model, 'Serving');
    return unknownCondition(
      'Serving',
      REASONS.NoReports,
      'No validator is reporting on the current spec of this model.',
    );
  }
  if (pin !== undefined) return pin;
  if (apiKey?.is === 'unknown') return unknownCondition('Serving', REASONS.ApiKeyUnreadable, apiKey.message);
  // Shortly after the operator has started, the holders of a stage may not have reported yet.
  const missing = missingStage(all);
  if (missing !== undefined && !found.listening && findCondition(model, 'Serving')?.status === 'True')
    return unchangedCondition(model, 'Serving');
  if (missing === undefined && (isAnswered(found) || isSwitching(found)))
    return trueCondition('Serving', REASONS.Reconciled, 'Validators answer requests for predictions.');
  const problem = reportedProblem(found);
  return problem !== undefined && isAboutPretrained(found, problem)
    ? { ...problem, type: 'Serving' }
    : (missing ?? falseCondition('Serving', REASONS.Pending, whyUnanswered(found)));
}

function whyNobody({ model: { spec }, policy }: Findings): string {
  const none = `No ValidatorNode of network ${spec.network} matches serving.validatorSelector`;
  if (policy.kind === 'latest' && isTrained(spec))
    return `${none} and trains the model, as serving.version latest requires. Set serving.version to best, or select trainers.`;
  if (spec.code !== undefined)
    return `${none} and has the runtime ${spec.code.runtime}. Add it to the runtimes of the servers.`;
  if (spec.serving?.receipts === 'always')
    return `${none} and has a stake key, as serving.receipts always requires. Select validators instead of servers.`;
  return `${none}. Compare it with kubectl get vn --show-labels.`;
}

function whyUnanswered({ model: { spec }, reports, versions }: Findings): string {
  if (reports.some(({ report }) => report.serves !== undefined))
    return 'No validator that has loaded the model has a ready pod. See kubectl get vn.';
  if (spec.code !== undefined)
    return versions.version ? 'The serving pods of the code are starting.' : 'The code has no certified version yet.';
  return spec.serving?.receipts === 'always' && versions.version === undefined
    ? 'No version is certified yet, and only those give the receipts that serving.receipts asks for.'
    : 'No validator has loaded the model yet.';
}

const isAboutPretrained = ({ model }: Findings, { reason }: DesiredCondition): boolean =>
  model.spec.architecture.pretrained !== undefined &&
  [...PRETRAINED_REASONS, REASONS.VolumeFull].some((one) => one === reason);

/** Condition Serving while a validator or server cannot read the spec. */
function outdatedValidators({ model, learners, others = [], now }: Findings): DesiredCondition | undefined {
  for (const { node, report } of currentReports({ model, now, learners: [...learners, ...others] })) {
    if (report.problem?.reason === REASONS.ValidatorsOutdated)
      return falseCondition('Serving', REASONS.ValidatorsOutdated, `${node}: ${report.problem.message}`);
  }
  return undefined;
}
