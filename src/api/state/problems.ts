/** Picks the conditions that need attention: those that do not resolve by themselves, or not soon enough. Pure. */
import {
  COMMON_CONDITIONS,
  type Condition,
  type Conditioned,
  findCondition,
  MODEL_CONDITIONS,
  NETWORK_CONDITIONS,
  NODE_CONDITIONS,
  REASONS,
  UNTRAINABLE,
} from '../conditions.ts';
import type { Model, ModelStatus } from '../model/model.ts';
import type { ValidatorNode } from '../validator-node.ts';
import { type Absence, absenceOf, OPERATOR_AWAY } from './heartbeat.ts';

/** What is wrong with one object, as its condition says. */
export interface Problem {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  /** Reason of the condition, such as VolumeFull or ImagePullFailed. */
  readonly reason: string;
  /** Message of the condition: what is wrong and how to fix it. */
  readonly message: string;
  /** Since when, RFC 3339. */
  readonly since: string;
}

/** Normal states, never a problem. */
const normalReasons: ReadonlySet<string> = new Set<string>([
  REASONS.WaitingForModel,
  REASONS.Reconciled,
  REASONS.Pending,
  REASONS.InProgress,
  REASONS.Downloading,
  REASONS.Paused,
  REASONS.ScaledToZero,
  REASONS.Suspended,
  REASONS.Asleep,
  REASONS.Deleting,
  REASONS.Draining,
  REASONS.Drained,
  REASONS.BelowTarget,
  REASONS.TargetReached,
  REASONS.EpochsCompleted,
  REASONS.RoundsCompleted,
  REASONS.PrivacyBudgetSpent,
  REASONS.JobPaused,
  REASONS.NoVersion,
  REASONS.ValidatorsNotReady,
  REASONS.NoAgreement,
  REASONS.WaitingForSignatures,
]);

/** States that occur during every start, and are a problem only if they last. */
const transientReasons: ReadonlySet<string> = new Set<string>([
  REASONS.PodNotReady,
  REASONS.VolumePending,
  REASONS.Unschedulable,
  REASONS.NoReports,
  REASONS.NoPeers,
  REASONS.TooFewValidators,
  REASONS.QuorumLost,
  REASONS.UnderReplicated,
  REASONS.StageUnavailable,
  REASONS.OwnerUnreachable,
  REASONS.WaitingForCode,
]);

/** Reasons that are caused by a Model, though its validators report them too. */
export const modelReasons: ReadonlySet<string> = new Set<string>([...UNTRAINABLE, REASONS.VersionLost]);

/** How long a transient state may last before it is a problem. */
export const GRACE_PERIOD_MS = 60_000;

interface Resource {
  readonly kind: string;
  readonly metadata: Model['metadata'];
  readonly status?: Pick<ModelStatus, 'conditions' | 'observedGeneration' | 'heartbeat'> | undefined;
}

export interface Resources {
  readonly models: readonly Model[];
  readonly fleets: readonly Resource[];
  readonly nodes: readonly ValidatorNode[];
  readonly shards: readonly Resource[];
  readonly networks?: readonly Resource[];
}

/** Set while the operator does not update the statuses of these objects. */
export const absenceIn = ({ models, fleets, nodes, networks = [] }: Resources, now: number): Absence | undefined =>
  absenceOf([...models, ...fleets, ...nodes, ...networks], now);

/**
 * Problems of all listed objects: an operator that is away, then those of models, then the others. If several objects report the same problem, only its origin is listed:
 * a fleet that is not ready because of its validators is left out.
 * @param now unix ms, by the clock of the API server
 */
export function problemsOf(listed: Resources, now: number): readonly Problem[] {
  const absence = absenceIn(listed, now);
  if (absence === undefined) return reportedProblemsOf(listed, now);
  const { models, fleets, nodes, networks = [] } = listed;
  const { namespace = '' } = (models[0] ?? fleets[0] ?? nodes[0] ?? networks[0])?.metadata ?? {};
  const { since, message } = absence;
  // What was starting when the operator left may have finished since, so it does not become a problem with time.
  const reported = reportedProblemsOf(listed, Date.parse(since));
  return [{ kind: 'Namespace', namespace, name: namespace, reason: OPERATOR_AWAY, message, since }, ...reported];
}

function reportedProblemsOf({ models, fleets, nodes, shards, networks = [] }: Resources, now: number): Problem[] {
  const ofModels = models.flatMap((model) => modelProblemsOf(model, nodes, now));
  const others = [
    ...[...fleets, ...nodes, ...shards].flatMap((object) =>
      [
        readinessFaultOf(object, now),
        ifFalse(object, NODE_CONDITIONS.Trusted),
        ifFalse(object, NODE_CONDITIONS.OwnDataFit),
      ].flatMap((one) => (one === undefined ? [] : toProblem(object, one))),
    ),
    ...networks.flatMap((network) => networkProblemsOf(network, now)),
  ];
  const all = [...ofModels, ...others];
  return all.filter((problem) => {
    const origin = modelReasons.has(problem.reason) ? 'Model' : 'ValidatorNode';
    const begins = all.some(
      (one) => one.kind === origin && one.reason === problem.reason && one.namespace === problem.namespace,
    );
    return !begins || problem.kind === origin || problem.kind === 'Model';
  });
}

/** Reasons of a Model that repeat those of a validator. Others, such as Forbidden, are about the Model's own objects. */
const repeatedReasons: readonly string[] = [REASONS.NoReports, REASONS.VolumeFull];

function modelProblemsOf(model: Model, nodes: readonly ValidatorNode[], now: number): readonly Problem[] {
  const members = nodes.filter(
    ({ metadata, spec }) => metadata.namespace === model.metadata.namespace && spec.network === model.spec.network,
  );
  const isRepeated = ({ reason }: Condition): boolean =>
    repeatedReasons.includes(reason) && members.some((node) => readinessFaultOf(node, now)?.reason === reason);
  const workers = ifFalse(model, MODEL_CONDITIONS.WorkersReady);
  const cooperating = ifFalse(model, MODEL_CONDITIONS.Cooperating);
  return [
    ...blockingConditionsOf(model, now).filter((one) => !isRepeated(one)),
    ifFalse(model, MODEL_CONDITIONS.BackedUp),
    ifFalse(model, MODEL_CONDITIONS.Promoted),
    ifFalse(model, MODEL_CONDITIONS.BackendReady),
    cooperating?.reason === REASONS.WeightsRefused ? cooperating : undefined,
    workers?.reason === REASONS.Pending ? undefined : workers,
    missingCodeOf(model, members, now),
  ].flatMap((one) => (one === undefined ? [] : toProblem(model, one)));
}

/** The conditions that need attention because a Model cannot train or answer. The first is the gravest. */
export const blockingConditionsOf = (model: Conditioned, now: number): readonly Condition[] =>
  [
    readinessFaultOf(model, now),
    lostVersionOf(model),
    roundsFaultOf(model, now),
    servingFaultOf(model),
    deadlockOf(model),
  ].filter((one) => one !== undefined);

function readinessFaultOf(object: Conditioned, now: number): Condition | undefined {
  const ready = findCondition(object, COMMON_CONDITIONS.Ready);
  const stalled = findCondition(object, COMMON_CONDITIONS.Stalled);
  const bad = [
    stalled?.status === 'True' ? stalled : undefined,
    ready?.status === 'True' ? undefined : ready,
    ifFalse(object, NODE_CONDITIONS.Checkpointed),
  ].find((one) => one !== undefined);
  return bad !== undefined && needsAttention(object, bad, now) ? bad : undefined;
}

/** Whether a condition that does not hold is a problem by now. */
export function needsAttention(object: Conditioned, condition: Condition, now: number): boolean {
  if (!transientReasons.has(condition.reason)) return !normalReasons.has(condition.reason);
  // After a sleep, Ready has been False all night. Reconciling tells when the start began.
  const reconciling = findCondition(object, COMMON_CONDITIONS.Reconciling);
  const starts = reconciling?.status === 'True' ? [condition, reconciling] : [condition];
  return !starts.some(({ lastTransitionTime }) => now - Date.parse(lastTransitionTime) < GRACE_PERIOD_MS);
}

/**
 * Each has its own condition, and its own time: Ready has been False since before the first agreement, and can be True while an owner is
 * missing.
 */
function networkProblemsOf(network: Resource, now: number): readonly Problem[] {
  const bad = Object.values(NETWORK_CONDITIONS).flatMap((type) => {
    const found = findCondition(network, type);
    return found?.status === 'False' && !(type in COMMON_CONDITIONS) ? [found] : [];
  });
  const stalled = findCondition(network, COMMON_CONDITIONS.Stalled);
  const all = [...bad, ...(stalled?.status === 'True' ? [stalled] : [])];
  return all
    .filter((one) => one === all.find(({ reason }) => reason === one.reason) && needsAttention(network, one, now))
    .map((one) => toProblem(network, one));
}

function ifFalse(object: Conditioned, type: string): Condition | undefined {
  const condition = findCondition(object, type);
  return condition?.status === 'False' ? condition : undefined;
}

/** Rejected versions are a problem also while the Model is Ready, because earlier weights answer or can be pulled. */
function deadlockOf(model: Conditioned): Condition | undefined {
  const [cooperating, ready] = [ifFalse(model, MODEL_CONDITIONS.Cooperating), ifFalse(model, COMMON_CONDITIONS.Ready)];
  return cooperating?.reason === REASONS.VersionsRejected && ready?.reason !== cooperating.reason
    ? cooperating
    : undefined;
}

const roundReasons: readonly string[] = [
  REASONS.CodeFailed,
  REASONS.RuntimeRefused,
  REASONS.WaitingForCode,
  REASONS.QuorumLost,
  REASONS.StoppedForHarm,
  REASONS.NothingTrained,
];

/** Code that does not train, or rounds without a quorum or with harm: a problem also while the Model is Ready, because it has a version to pull. */
function roundsFaultOf(object: Conditioned, now: number): Condition | undefined {
  const learning = findCondition(object, MODEL_CONDITIONS.Learning);
  if (learning === undefined || !roundReasons.includes(learning.reason) || !needsAttention(object, learning, now))
    return undefined;
  return readinessFaultOf(object, now)?.reason === learning.reason ? undefined : learning;
}

/**
 * Code that trains without one of its validators. That validator knows for how long it has waited, but not why or for which Model. The
 * message of the Model names it, and says why.
 */
function missingCodeOf(model: Model, members: readonly ValidatorNode[], now: number): Condition | undefined {
  const learning = findCondition(model, MODEL_CONDITIONS.Learning);
  if (learning?.status !== 'True') return undefined;
  const named = members.find(({ metadata }) => learning.message.includes(` ${metadata.name}: `));
  const waiting = named && roundsFaultOf(named, now);
  return waiting && { ...waiting, message: learning.message };
}

/** A lost version: a problem of its own, also while new validators make the Model ready. */
function lostVersionOf(object: Conditioned): Condition | undefined {
  const replicated = findCondition(object, MODEL_CONDITIONS.Replicated);
  const isListed = [COMMON_CONDITIONS.Ready, MODEL_CONDITIONS.Serving].some(
    (type) => findCondition(object, type)?.message === replicated?.message,
  );
  return replicated?.reason === REASONS.VersionLost && !isListed ? replicated : undefined;
}

/** Why a model is not served as its spec says. Missing validators are left to the other conditions. */
function servingFaultOf(object: Conditioned): Condition | undefined {
  const serving = findCondition(object, MODEL_CONDITIONS.Serving);
  if (serving?.status !== 'False' || normalReasons.has(serving.reason) || transientReasons.has(serving.reason))
    return undefined;
  const isListed = serving.reason === findCondition(object, COMMON_CONDITIONS.Ready)?.reason;
  return isListed ? undefined : serving;
}

const toProblem = ({ kind, metadata }: Resource, { reason, message, lastTransitionTime }: Condition): Problem => ({
  kind,
  namespace: metadata.namespace ?? '',
  name: metadata.name,
  reason,
  message,
  since: lastTransitionTime,
});
