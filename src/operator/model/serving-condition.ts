import { findCondition, PRETRAINED_REASONS, REASONS, type Reason, requiredAfter } from '../../api/index.ts';
import type { ModelReport } from '../../network/overlay/index.ts';
import { effectiveSpec } from '../objects/effective-spec.ts';
import { type DesiredCondition, falseCondition, trueCondition, unknownCondition } from '../reconcile/conditions.ts';
import { unchangedCondition } from '../reconcile/reported-conditions.ts';
import { isFresh, oldReleaseOf } from '../reports/received-report.ts';
import type { Findings } from './findings.ts';
import { reportedProblem } from './pretrained-condition.ts';
import { missingStage } from './stages-condition.ts';
import { amongServing, isAnswered } from './working-condition.ts';
import { counts, isScaledToZero } from './world.ts';

/** Time that validators get to find a pinned version among their own and those of their neighbours. */
const FIND_VERSION_MS = 30_000;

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
  if (outdated !== undefined) return outdated;
  const pin = unknownPin(found);
  if (pin?.status === 'False') return pin;
  if (serviceRefusal !== undefined) return falseCondition('Serving', serviceRefusal.reason, serviceRefusal.message);
  if (found.learners.length === 0 && (all.learners.length > 0 || all.hasNoShards))
    return falseCondition('Serving', REASONS.TooFewValidators, whyNobody(found));
  if (isScaledToZero(found))
    return falseCondition(
      'Serving',
      REASONS.ScaledToZero,
      `The validators of network ${model.spec.network} that serve this Model are scaled to zero.`,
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
  if (missing === undefined && isAnswered(found))
    return trueCondition('Serving', REASONS.Reconciled, 'Validators answer requests for predictions.');
  const problem = reportedProblem(found);
  return problem !== undefined && isAboutPretrained(found, problem)
    ? { ...problem, type: 'Serving' }
    : (missing ?? falseCondition('Serving', REASONS.Pending, whyUnanswered(found)));
}

function whyNobody({ model: { spec }, policy }: Findings): string {
  const none = `No ValidatorNode of network ${spec.network} matches serving.validatorSelector`;
  if (policy.kind === 'latest' && spec.data !== undefined)
    return `${none} and trains the model, as serving.version latest requires. Set serving.version to best, or select trainers.`;
  if (spec.serving?.receipts === 'always')
    return `${none} and has a stake key, as serving.receipts always requires. Select validators instead of servers.`;
  return `${none}. Compare it with kubectl get vn --show-labels.`;
}

function whyUnanswered({ model: { spec }, reports, versions }: Findings): string {
  if (reports.some(({ report }) => report.serves !== undefined))
    return 'No validator that has loaded the model has a ready pod. See kubectl get vn.';
  return spec.serving?.receipts === 'always' && versions.version === undefined
    ? 'No version is certified yet, and only those give the receipts that serving.receipts asks for.'
    : 'No validator has loaded the model yet.';
}

const isAboutPretrained = ({ model }: Findings, { reason }: DesiredCondition): boolean =>
  model.spec.architecture.pretrained !== undefined &&
  [...PRETRAINED_REASONS, REASONS.VolumeFull].some((one) => one === reason);

/** Releases before 0.4.0 do not report unreadable models themselves. */
function outdatedValidators({ model, learners, others = [], now }: Findings): DesiredCondition | undefined {
  for (const { node, received } of [...learners, ...others].filter(counts)) {
    const release = isFresh(received, now) ? oldReleaseOf(received.report) : undefined;
    const [field] = release === undefined ? [] : requiredAfter(release, effectiveSpec(model));
    if (field === undefined) continue;
    const message = `${node} runs release ${release}, which does not understand ${field} of this Model. Upgrade the validator.`;
    return falseCondition('Serving', REASONS.ValidatorsOutdated, message);
  }
  return undefined;
}

/** The condition while no validator knows the pinned version as certified: Unknown at first, then False. */
function unknownPin({ model, policy, reports, versions, served, now }: Findings): DesiredCondition | undefined {
  if (policy.kind !== 'pinned' || reports.length === 0) return undefined;
  const { cid } = policy;
  if (cid === versions.version?.cid || reports.some(({ report }) => report.pinned?.cid === cid)) return undefined;
  // A validator that keeps the version will serve it as soon as it gets the pin.
  const isBehind = ({ generation = 0 }: ModelReport): boolean => generation < (model.metadata.generation ?? 0);
  if (reports.some(({ report }) => isBehind(report) && report.versions?.some((one) => one.cid === cid)))
    return undefined;
  const before = findCondition(model, 'Serving');
  const isCurrent = before !== undefined && before.observedGeneration === model.metadata.generation;
  const isLooking = before?.status === 'Unknown' && before.reason === REASONS.InProgress;
  const isOver = isLooking && now - Date.parse(before.lastTransitionTime) >= FIND_VERSION_MS;
  if (!isCurrent || !(isOver || before.reason === REASONS.VersionNotFound))
    return unknownCondition('Serving', REASONS.InProgress, `Validators are looking for version ${cid}.`);
  const cause =
    model.spec.architecture.from === undefined
      ? 'Only the last versions.keep versions and the best one are kept, and none of an earlier Model with this name.'
      : 'If this Model was restored, the pin belongs to the Model before the restore: the restored weights have a new CID.';
  const known = (served.bestVersion ?? versions.version)?.cid;
  return falseCondition(
    'Serving',
    REASONS.VersionNotFound,
    `No validator has ${cid} as a certified version of this model. ${cause} ` +
      `Set serving.version to best${known === undefined ? '' : `, or to a version that is stored, such as ${known}`}.`,
  );
}
