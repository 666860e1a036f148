import {
  agreedUidOf,
  everyAgeOf,
  findCondition,
  formatMeasurement,
  metricOf,
  modelUid,
  NODE_CONDITIONS,
  REASONS,
  type ValidatorFleetStatus,
} from '../../../api/index.ts';
import { defined } from '../../../lib/base/index.ts';
import type { Model } from '../../kinds.ts';
import { effectiveSpec } from '../../objects/effective-spec.ts';
import { startOf } from '../../queue/queued-pod.ts';
import { mean } from '../../reconcile/numbers.ts';
import { freshModelReport } from '../../reports/received-report.ts';
import type { FleetMember, FleetWorld } from '../world.ts';

type Upgrade = NonNullable<ValidatorFleetStatus['upgrade']>;
export type Regression = NonNullable<Upgrade['regression']>;
/** How the models of the network did at one time. */
export type ModelMeasurements = Upgrade['before'];

/** Something that is worse than before the update. */
export type Finding = Pick<Regression, 'reason' | 'message'>;

/** How long something must last before it stops an update. */
export const REGRESSION_GRACE_MS: Readonly<Record<Regression['reason'], number>> = {
  PodsCrash: 20_000,
  // It has waited for UNREADY_MS already.
  PodsNotReady: 0,
  AccuracyFell: 60_000,
  ModelsDiverge: 120_000,
  NotCertified: 120_000,
};

/** A validator may take this long to become ready: to wait for a node or a volume, and to read its data. */
export const UNREADY_MS = 300_000;
/** What a validator measures does not count until its pod is this old. */
const SETTLING_MS = 60_000;
/** Accuracy, or the R² of a regression model, may fall by this much: a restart loses a little training, and measurements vary. */
const ACCURACY_MARGIN = 0.05;
/** Divergence may grow by this factor, and in any case by this much. */
const DIVERGENCE_FACTOR = 3;
const DIVERGENCE_MARGIN = 0.2;
/** Versions may be this many times as late as they should be, or as they were before. */
const LATE_FACTOR = 4;

/** Reasons of PodReady that do not go away by waiting. */
const CRASHED: ReadonlySet<string> = new Set([REASONS.CrashLooping, REASONS.OutOfMemory, REASONS.ImagePullFailed]);
/** Reasons of Ready that no update can cause. */
const NOT_BY_UPDATE: ReadonlySet<string> = new Set([
  REASONS.NodeLost,
  REASONS.Deleting,
  REASONS.Paused,
  REASONS.DataChanged,
]);

/** The numbers that regressions are measured against, from the statuses of the models. */
export function measurementsOf(models: readonly Model[]): ModelMeasurements {
  return models
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .slice(0, 64)
    .map(({ metadata, status }) => {
      const { accuracy, divergence, metrics: { r2 } = {} } = status ?? {};
      const uncertified = uncertifiedOf({ status });
      return {
        model: metadata.name,
        generation: metadata.generation ?? 0,
        ...defined({ accuracy, r2, divergence, uncertified }),
      };
    });
}

/** Training updates since the newest certified version; undefined if there is none. */
function uncertifiedOf({ status }: Pick<Model, 'status'>): number | undefined {
  if (status?.version === undefined || status.updates === undefined) return undefined;
  return Math.max(0, status.updates - status.version.age);
}

/** What is worse now than before, the most certain first. @param updated validators whose pods are new */
export function findRegression(
  world: Pick<FleetWorld, 'models' | 'members' | 'received' | 'now'>,
  updated: readonly FleetMember[],
  before: ModelMeasurements,
): Finding | undefined {
  if (updated.length === 0) return undefined;
  const models = world.models.flatMap((model) => {
    const earlier = before.find(({ model: name }) => name === model.metadata.name);
    return earlier === undefined || earlier.generation !== (model.metadata.generation ?? 0) ? [] : [{ model, earlier }];
  });
  const first = <T>(all: readonly T[], find: (one: T) => Finding | undefined): Finding | undefined => {
    for (const one of all) {
      const found = find(one);
      if (found !== undefined) return found;
    }
    return undefined;
  };
  return (
    first(updated, crashOf) ??
    first(models, ({ model, earlier }) => accuracyFall(world, model, earlier, updated)) ??
    first(updated, learnsAlone) ??
    first(models, ({ model, earlier }) => divergenceOf(world, model, earlier, updated)) ??
    first(models, ({ model, earlier }) => (lacksVoters(world, model) ? undefined : lateVersion(model, earlier))) ??
    first(updated, (member) => unready(member, world.now))
  );
}

type Earlier = ModelMeasurements[number];

const clipped = (text: string): string => (text.length <= 700 ? text : `${text.slice(0, 699)}…`);

/** ms since the pod was created, or has left its queue. */
const ageOf = ({ pod }: FleetMember, now: number): number => (pod === undefined ? 0 : now - (startOf(pod) ?? now));

function crashOf({ node }: FleetMember): Finding | undefined {
  const pod = findCondition(node, NODE_CONDITIONS.PodReady);
  if (pod?.status !== 'False' || !CRASHED.has(pod.reason)) return undefined;
  return { reason: 'PodsCrash', message: clipped(`${node.metadata.name} does not start. ${pod.message}`) };
}

function unready(member: FleetMember, now: number): Finding | undefined {
  const { node } = member;
  const ready = findCondition(node, NODE_CONDITIONS.Ready);
  if (ready === undefined || ready.status === 'True' || NOT_BY_UPDATE.has(ready.reason)) return undefined;
  const waited = Math.min(ageOf(member, now), now - Date.parse(ready.lastTransitionTime));
  if (waited < UNREADY_MS) return undefined;
  const minutes = Math.floor(waited / 60_000);
  const message = `${node.metadata.name} has not been ready for ${minutes} minutes. ${ready.message}`;
  return { reason: 'PodsNotReady', message: clipped(message) };
}

function learnsAlone({ node }: FleetMember): Finding | undefined {
  const learning = findCondition(node, NODE_CONDITIONS.Learning);
  if (learning?.reason !== REASONS.LearnsAlone) return undefined;
  return { reason: 'ModelsDiverge', message: clipped(`${node.metadata.name} learns alone. ${learning.message}`) };
}

/** What the updated validators report of a model now. */
function reportsOf(
  { received, now }: Pick<FleetWorld, 'received' | 'now'>,
  model: Model,
  updated: readonly FleetMember[],
) {
  return updated.flatMap((member) => {
    const { name } = member.node.metadata;
    if (ageOf(member, now) < SETTLING_MS) return [];
    const report = freshModelReport(received(name), modelUid(model), now);
    return report === undefined ? [] : [{ name, report }];
  });
}

function accuracyFall(
  world: Pick<FleetWorld, 'received' | 'now'>,
  model: Model,
  earlier: Earlier,
  updated: readonly FleetMember[],
): Finding | undefined {
  const [metric, title] =
    earlier.accuracy === undefined ? (['r2', 'R²'] as const) : (['accuracy', 'accuracy'] as const);
  const before = earlier[metric];
  if (before === undefined) return undefined;
  const [worst] = reportsOf(world, model, updated)
    .flatMap(({ name, report }) => {
      // Borrowed figures say nothing about the release that this validator runs.
      const value = report.evaluation?.isBorrowed ? undefined : metricOf(report, metric);
      return value === undefined ? [] : [{ name, value }];
    })
    .toSorted((a, b) => a.value - b.value);
  if (worst === undefined || worst.value >= Number(before) - ACCURACY_MARGIN) return undefined;
  const now = formatMeasurement(worst.value) ?? '0';
  return {
    reason: 'AccuracyFell',
    message: `The ${title} of model ${model.metadata.name} is ${now} on ${worst.name}. Before the update it was at least ${before}.`,
  };
}

function divergenceOf(
  world: Pick<FleetWorld, 'received' | 'now'>,
  model: Model,
  { divergence }: Earlier,
  updated: readonly FleetMember[],
): Finding | undefined {
  if (divergence === undefined) return undefined;
  const now = mean(reportsOf(world, model, updated).flatMap(({ report }) => report.divergence ?? []));
  const limit = Math.max(Number(divergence) * DIVERGENCE_FACTOR, Number(divergence) + DIVERGENCE_MARGIN);
  if (now === undefined || now <= limit) return undefined;
  return {
    reason: 'ModelsDiverge',
    message: `The divergence of model ${model.metadata.name} is ${formatMeasurement(now)} on updated validators. Before the update it was ${divergence}.`,
  };
}

/**
 * Whether missing versions say nothing about the update. Validators that have stopped training vote on no further version. Nor do those
 * whose pods are being replaced, and it is another regression if these do not come back.
 */
function lacksVoters(
  { members, received, now }: Pick<FleetWorld, 'members' | 'received' | 'now'>,
  model: Model,
): boolean {
  const reports = members.map(({ node }) => freshModelReport(received(node.metadata.name), modelUid(model), now));
  if (reports.some((report) => report?.isAtRest)) return true;
  return reports.includes(undefined) && findCondition(model, 'Ready')?.reason === REASONS.QuorumLost;
}

function lateVersion(model: Model, { uncertified }: Earlier): Finding | undefined {
  // Any other owner could otherwise roll our update back, by not voting.
  const now = agreedUidOf(model) === undefined ? uncertifiedOf(model) : undefined;
  if (uncertified === undefined || now === undefined) return undefined;
  if (now <= LATE_FACTOR * Math.max(everyAgeOf(effectiveSpec(model)), uncertified)) return undefined;
  return {
    reason: 'NotCertified',
    message: `No version of model ${model.metadata.name} has been certified for ${now} training updates. Before the update, the newest was ${uncertified} updates old.`,
  };
}
