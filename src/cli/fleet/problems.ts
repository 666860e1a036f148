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
} from '../../api/index.ts';
import type { Listed } from '../../client/cluster/list.ts';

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

interface Resource extends Conditioned {
  readonly kind: string;
  readonly metadata: { readonly namespace?: string | undefined; readonly name: string };
}

/**
 * Problems of all listed objects, models first. If several objects report the same problem, only its origin is listed:
 * a fleet that is not ready because of its validators is left out.
 * @param now milliseconds since the epoch
 */
export function problemsOf(listed: Listed, now: number): readonly Problem[] {
  const objects: readonly Resource[] = [...listed.models, ...listed.fleets, ...listed.nodes, ...listed.shards];
  const own = objects.flatMap((object) =>
    [
      problemOf(object, now),
      separateProblemOf(object, NODE_CONDITIONS.Trusted),
      separateProblemOf(object, NODE_CONDITIONS.OwnDataFit),
      separateProblemOf(object, MODEL_CONDITIONS.BackedUp),
      separateProblemOf(object, MODEL_CONDITIONS.Promoted),
      workersProblemOf(object),
      lostVersionOf(object),
      codeProblemOf(object, now),
      servingProblemOf(object),
    ].filter((one) => one !== undefined),
  );
  const all = [...own, ...(listed.networks ?? []).flatMap((network) => networkProblemsOf(network, now))];
  return all.filter((problem) => {
    const origin = modelReasons.has(problem.reason) ? 'Model' : 'ValidatorNode';
    const begins = all.some(
      (one) => one.kind === origin && one.reason === problem.reason && one.namespace === problem.namespace,
    );
    return !begins || problem.kind === origin;
  });
}

function problemOf(object: Resource, now: number): Problem | undefined {
  const ready = findCondition(object, COMMON_CONDITIONS.Ready);
  const stalled = findCondition(object, COMMON_CONDITIONS.Stalled);
  const saved = findCondition(object, NODE_CONDITIONS.Checkpointed);
  const bad = [
    stalled?.status === 'True' ? stalled : undefined,
    ready?.status === 'True' ? undefined : ready,
    saved?.status === 'False' ? saved : undefined,
  ].find((one) => one !== undefined);
  return bad !== undefined && needsAttention(bad, now) ? toProblem(object, bad) : undefined;
}

const needsAttention = ({ reason, lastTransitionTime }: Condition, now: number): boolean =>
  !normalReasons.has(reason) &&
  !(transientReasons.has(reason) && now - Date.parse(lastTransitionTime) < GRACE_PERIOD_MS);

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
    .filter((one) => one === all.find(({ reason }) => reason === one.reason) && needsAttention(one, now))
    .map((one) => toProblem(network, one));
}

/** A condition that is a problem of its own, whatever else is wrong with the object. */
function separateProblemOf(object: Resource, type: string): Problem | undefined {
  const condition = findCondition(object, type);
  return condition?.status === 'False' ? toProblem(object, condition) : undefined;
}

function workersProblemOf(object: Resource): Problem | undefined {
  const problem = separateProblemOf(object, MODEL_CONDITIONS.WorkersReady);
  return problem?.reason === REASONS.Pending ? undefined : problem;
}

const codeReasons: readonly string[] = [REASONS.CodeFailed, REASONS.RuntimeRefused, REASONS.WaitingForCode];

/** Code that does not train: a problem also while the Model is Ready, because it has a version to pull. */
function codeProblemOf(object: Resource, now: number): Problem | undefined {
  const learning = findCondition(object, MODEL_CONDITIONS.Learning);
  if (learning === undefined || !codeReasons.includes(learning.reason) || !needsAttention(learning, now))
    return undefined;
  return problemOf(object, now)?.reason === learning.reason ? undefined : toProblem(object, learning);
}

/** A lost version: a problem of its own, also while new validators make the Model ready. */
function lostVersionOf(object: Resource): Problem | undefined {
  const replicated = findCondition(object, MODEL_CONDITIONS.Replicated);
  const isListed = [COMMON_CONDITIONS.Ready, MODEL_CONDITIONS.Serving].some(
    (type) => findCondition(object, type)?.message === replicated?.message,
  );
  return replicated?.reason === REASONS.VersionLost && !isListed ? toProblem(object, replicated) : undefined;
}

/** Why a model is not served as its spec says. Missing validators are left to the other conditions. */
function servingProblemOf(object: Resource): Problem | undefined {
  const serving = findCondition(object, MODEL_CONDITIONS.Serving);
  if (serving?.status !== 'False' || normalReasons.has(serving.reason) || transientReasons.has(serving.reason))
    return undefined;
  const isListed = serving.reason === findCondition(object, COMMON_CONDITIONS.Ready)?.reason;
  return isListed ? undefined : toProblem(object, serving);
}

const toProblem = ({ kind, metadata }: Resource, { reason, message, lastTransitionTime }: Condition): Problem => ({
  kind,
  namespace: metadata.namespace ?? '',
  name: metadata.name,
  reason,
  message,
  since: lastTransitionTime,
});
