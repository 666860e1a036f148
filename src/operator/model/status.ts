import {
  agreedUidOf,
  formatMeasurement,
  isHigherBetter,
  isServed,
  isTrained,
  isVersionNumber,
  MODEL_CONDITIONS,
  type ModelSpec,
  type ModelStatus,
  metricOf,
  readyText,
  type ServingPolicy,
  serviceName,
  servingPolicyOf,
  specOf,
  writtenStatus,
} from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';
import type { ModelReport } from '../../network/overlay/index.ts';
import { faultTolerance } from '../../network/trust/index.ts';
import { effectiveSpec } from '../objects/effective-spec.ts';
import { updateConditions } from '../reconcile/conditions.ts';
import { mean } from '../reconcile/numbers.ts';
import type { Refusal } from '../reconcile/refusal.ts';
import { awaitedVotersOf } from './awaited-voters.ts';
import { commonRoundsStatus } from './common-rounds-status.ts';
import { isReplicated, modelConditions } from './conditions.ts';
import { classesStatus, dataStatus } from './data-status.ts';
import { shardCountOf } from './division.ts';
import type { Findings } from './findings.ts';
import { heldOutStatus } from './held-out-status.ts';
import { improvingCondition } from './improving.ts';
import type { Point } from './learning-curve.ts';
import { majorityAmong } from './majority.ts';
import { aloneMetrics, finalFigures, formatMetrics, worstMetrics } from './measurements.ts';
import { dataInUse } from './observed-data.ts';
import { observedTrainingOf } from './observed-training.ts';
import type { ModelPart } from './part.ts';
import { pretrainedStatus } from './pretrained-status.ts';
import { refusalsOf } from './refusals-status.ts';
import { type Served, servedBase, servedStatus } from './served-status.ts';
import { countServing } from './served-version.ts';
import { predictUrl } from './service.ts';
import { shortfallOf, startedAt, type TargetProgress, targetProgress } from './target-progress.ts';
import { baseVersionStatus, versionStatus } from './version-status.ts';
import { counts, isScaledToZero, type ModelWorld, type RecentReport, type Reported } from './world.ts';
import { defaultsStatus, modelWarnings } from './written-spec.ts';

export type { Learner, ModelWorld } from './world.ts';

/** The status of a Model. Measured values stay until there are new ones, unless they are about other data or about weights that are gone. */
export function modelStatus(
  world: ModelWorld,
  refused: readonly Refusal[] = [],
  parts: readonly ModelPart[] = [],
): ModelStatus {
  const { model, now, shards, learners, listening } = world;
  const { generation } = model.metadata;
  const { observedData, isChanged, reports } = dataInUse(world);
  const pretrained = pretrainedStatus(world);
  const versions = isTrained(model.spec) ? versionStatus(world) : baseVersionStatus(world, pretrained?.base);
  const isGone = learners.length === 0 || (model.status?.version?.age ?? 0) > (versions.version?.age ?? 0);
  const isOutdated = isChanged || isGone;
  const before = isOutdated ? undefined : model.status;
  const isSameSpec = (writtenStatus(model)?.observedGeneration ?? generation) === generation;
  const isWaiting = !listening && isSameSpec && !isOutdated;
  const { serviceRefusal } = world;
  const policy = servingPolicyOf(effectiveSpec(model));
  const majority = majorityAmong(world, reports);
  const roles = isTrained(model.spec)
    ? servedStatus(world, { policy, majority, versions, isGone, isDataChanged: isChanged })
    : servedBase(versions.version);
  const { status: served, promoted } = roles;
  const validators = countServing(world, isTrained(model.spec) ? served.servedVersion?.cid : undefined, isWaiting);
  const isFinal = before?.loss !== undefined && finalFigures(world)(({ loss }) => loss !== null);
  const measured = numbers(effectiveSpec(model), isFinal ? [] : reports, before);
  const servedMetrics = servedMetricsOf(roles, measured, model);
  const isVersionServed = policy.kind !== 'latest' && served.servedVersion !== undefined;
  const shortfall = isVersionServed ? shortfallOf(model.spec.learning.target, servedMetrics) : undefined;
  const goal = progressOf({ ...world, curve: isOutdated ? [] : world.curve, reports, isWaiting, shortfall }, before);
  const isCodeFinished = parts.some((part) => part.status?.code?.finished !== undefined);
  const commonRounds = commonRoundsStatus(world, { reports, isOutdated, isCodeFinished });
  const improving = improvingCondition(model, { policy, majority, isOutdated, reports, commonRounds });
  const found = {
    ...world,
    reports,
    goal,
    shortfall,
    pretrained,
    versions,
    isWaiting,
    policy,
    served,
    promoted,
    improving,
    commonRounds,
  };
  const desired = modelConditions(found, refused, parts);
  // Our conditions go once they no longer apply. HeldOut is about the weights, so it outlasts the reports.
  const recorded = model.status?.conditions?.filter(
    ({ type }) =>
      desired.some((one) => one.type === type) || (type === 'HeldOut' ? !isOutdated : !(type in MODEL_CONDITIONS)),
  );
  const conditions = updateConditions(recorded, desired, generation, now);
  const address =
    serviceRefusal === undefined
      ? { service: serviceName(model.metadata.name), url: predictUrl(model, pretrained) }
      : {};
  const refusals = refusalsOf(world);
  const awaitedVoters = awaitedVotersOf(reports);
  const agreedUid = agreedUidOf(model);
  const warnings = [...parts.flatMap((part) => part.warning ?? []), ...modelWarnings(model)].slice(0, 8);
  const total = world.hasNoShards ? 0 : shardCountOf(model, shards);
  const ready = versions.version === undefined ? 0 : shards.filter((shard) => isReplicated(world, shard)).length;
  return {
    ...defined({ observedGeneration: generation }),
    ready: readyText(conditions.find(({ type }) => type === 'Ready')),
    conditions,
    ...defined({ agreedUid }),
    ...versions,
    ...served,
    ...defined({ shownVersion: (served.servedVersion ?? versions.version)?.short }),
    ...Object.fromEntries(parts.flatMap((part) => Object.entries(part.status ?? {}))),
    serving: {
      policy: policy.kind,
      ...pinnedVersionOf(specOf(model), policy),
      ...(isServed(model) && { validators, ...address }),
    },
    ...defaultsStatus(model),
    ...(warnings.length === 0 ? {} : { warnings: warnings }),
    ...defined({ pretrained }),
    ...(isTrained(model.spec)
      ? {
          ...toleranceOf(world),
          observedData,
          observedTraining: observedTrainingOf(model),
          ...measured,
          ...defined({ servedMetrics, commonRounds }),
          ...dataStatus(reports, before),
          ...classesStatus(reports, before),
          ...heldOutStatus(reports, before),
          ...(refusals.length > 0 && { refusals }),
          ...(awaitedVoters.length > 0 && { awaitedVoters }),
          ...goal,
        }
      : {}),
    shards: { ready, total, summary: `${ready}/${total}` },
  };
}

/** Absent unless the spec pins a number whose CID is known. */
function pinnedVersionOf(
  { serving }: ModelSpec,
  policy: ServingPolicy,
): Pick<NonNullable<ModelStatus['serving']>, 'pinnedVersion'> {
  const name = serving?.version ?? '';
  if (policy.kind !== 'pinned' || !isVersionNumber(name) || isVersionNumber(policy.cid)) return {};
  return { pinnedVersion: { age: Number(name), cid: policy.cid } };
}

/** The metrics of the weights that answer. There are none while nothing can answer, for example after a loss. */
function servedMetricsOf(
  { status, isTrainingServed }: Served,
  measured: Partial<ModelStatus>,
  { spec, status: before }: ModelWorld['model'],
): ModelStatus['metrics'] {
  const { metrics, accuracy, loss } = measured;
  const ofTraining = { ...metrics, ...defined({ accuracy, loss }) };
  const isMeasured = Object.keys(ofTraining).length > 0;
  if (isTrainingServed && isMeasured) return ofTraining;
  // Such a Model may not answer, so the columns show the version that would be pulled.
  if (spec.code !== undefined)
    return (status.servedVersion ?? status.bestVersion)?.metrics ?? (isMeasured ? ofTraining : undefined);
  // Early in training, better versions follow each other faster than they are measured, and the columns would stay empty.
  const data = servedDataOf(status);
  const isOfSameData = data !== undefined && data === servedDataOf(before);
  return status.servedVersion?.metrics ?? (isOfSameData ? before?.servedMetrics : undefined);
}

const servedDataOf = (status: Pick<ModelStatus, 'versions' | 'servedVersion'> | undefined): string | undefined =>
  status?.versions?.find(({ cid }) => cid === status.servedVersion?.cid)?.data?.digest;

function toleranceOf({ model, learners, voters }: ModelWorld): Pick<ModelStatus, 'faultTolerance'> {
  const tolerance = voters === undefined ? model.status?.faultTolerance : faultTolerance(voters, model.spec.versions);
  return learners.length === 0 || tolerance === undefined ? {} : { faultTolerance: tolerance };
}

/** The value of the worst validator, once every validator that counts has reported one. */
export function worstValue(world: Reported): Point | undefined {
  const { target } = world.model.spec.learning;
  if (target === undefined) return undefined;
  const staying = world.learners.filter(counts).length;
  const values = dataInUse(world).reports.flatMap(({ report }) => metricOf(report, target.metric) ?? []);
  if (values.length === 0 || values.length < staying) return undefined;
  return { at: world.now, value: isHigherBetter(target.metric) ? Math.min(...values) : Math.max(...values) };
}

/** When training began, and how far the model is from its target. */
function progressOf(
  world: ModelWorld & Pick<Findings, 'reports' | 'isWaiting' | 'shortfall'>,
  before: ModelStatus | undefined,
): TargetProgress {
  const { model, now, learners, reports, isWaiting, shortfall } = world;
  const started = startedAt(before, Math.max(0, ...reports.map(({ report }) => report.age)), now);
  const { target } = model.spec.learning;
  if (target === undefined) return started;
  const staying = learners.filter(counts);
  // A verdict is about the weights that answer. Those in training can be worse, and no longer matter then.
  const countedValue = (report: ModelReport): number | undefined => {
    if (report.meetsTarget) return Number(target.value);
    return report.isResuming && model.spec.learning.stopAtTarget ? undefined : metricOf(report, target.metric);
  };
  const known = new Map(reports.map(({ node, report }) => [node, countedValue(report)]));
  const values = staying.map(({ node }) => known.get(node));
  if (isWaiting && reports.length < staying.length && before?.target !== undefined)
    return { ...started, target: before.target };
  // Stopped validators keep their weights, and with them what was reached.
  const isKept = staying.length > 0 || isScaledToZero(world);
  const haveStopped = reports.length > 0 && reports.every(({ report }) => report.isAtTarget);
  const isMissed = shortfall !== undefined || reports.some(({ report }) => report.meetsTarget === false);
  const curve = staying.length === 0 ? [] : world.curve;
  return {
    ...started,
    target: targetProgress(target, {
      before: isKept ? before : undefined,
      started,
      values,
      curve,
      haveStopped,
      isMissed,
      now,
    }),
  };
}

/** A validator that has lost its share for harm measures on rows that contradict all others, so a good model would look bad. */
export function trustedReports(reports: readonly Pick<RecentReport, 'node' | 'report'>[]): readonly ModelReport[] {
  const hasLostShare = ({ node, report }: (typeof reports)[number]): boolean =>
    report.commonRounds?.members.some(({ name, trust }) => name === node && trust === 0) === true;
  return (reports.every(hasLostShare) ? reports : reports.filter((one) => !hasLostShare(one))).map(
    ({ report }) => report,
  );
}

/** One value for all validators: the lowest accuracy, the mean loss and divergence, the largest number of updates. */
export function convergence(reports: readonly ModelReport[]): {
  readonly accuracy: number | undefined;
  readonly loss: number | undefined;
  readonly divergence: number | undefined;
  readonly updates: number | undefined;
} {
  const known = (values: readonly (number | null)[]): readonly number[] => values.filter((value) => value !== null);
  const accuracies = known(reports.map(({ accuracy }) => accuracy));
  return {
    accuracy: accuracies.length === 0 ? undefined : Math.min(...accuracies),
    loss: mean(known(reports.map(({ loss }) => loss))),
    divergence: mean(known(reports.map(({ divergence }) => divergence))),
    updates: reports.length === 0 ? undefined : Math.max(...reports.map(({ age }) => age)),
  };
}

function numbers(
  { learning }: ModelSpec,
  reports: readonly RecentReport[],
  before: ModelStatus | undefined,
): Partial<ModelStatus> {
  const all = trustedReports(reports);
  const now = convergence(all);
  const isLoading = all.every(({ isResuming, age }) => isResuming && age === 0);
  return defined({
    updates: isLoading ? (before?.updates ?? now.updates) : now.updates,
    accuracy: formatMeasurement(now.accuracy) ?? before?.accuracy,
    loss: formatMeasurement(now.loss) ?? before?.loss,
    metrics: formatMetrics(worstMetrics(all)) ?? before?.metrics,
    alone: learning.baseline === true ? (formatMetrics(aloneMetrics(all)) ?? before?.alone) : undefined,
    divergence: formatMeasurement(now.divergence) ?? before?.divergence,
  });
}
