import {
  awaitedMembersText,
  findCondition,
  formatMeasurement,
  isServer,
  NODE_CONDITIONS,
  REASONS,
  type Reason,
  readyText,
  STOPPED_FOR_HARM,
  type ValidatorNodeStatus,
} from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';
import {
  BUDGET_SPENT,
  EARLY_STOPPED,
  EPOCHS_COMPLETED,
  JOB_PAUSED,
  type Pause,
  ROUNDS_COMPLETED,
  SUSPENDED,
  TARGET_REACHED,
} from '../model/improving.ts';
import { discardCommand, keeperOf } from '../objects/kept-volume.ts';
import { validatorImage } from '../objects/pod.ts';
import { isReservedFor } from '../objects/reservation.ts';
import { mustStop, stopText } from '../objects/stopped.ts';
import {
  type DesiredCondition,
  falseCondition,
  kstatusOf,
  trueCondition,
  unknownCondition,
  updateConditions,
} from '../reconcile/conditions.ts';
import { knownReason, unchangedCondition } from '../reconcile/reported-conditions.ts';
import { isFresh, type ReceivedReport, STUCK_MS } from '../reports/received-report.ts';
import { countChunks } from './assigned-chunks.ts';
import { backendCondition } from './backend-state.ts';
import { connectedCondition, isReporterGone } from './connection-state.ts';
import { drainOf } from './drain.ts';
import { convictionOf, evidenceOf, trustedCondition } from './evidence.ts';
import { forceDeletedCondition } from './force-deleted-pod.ts';
import { gapStatus } from './history-gap.ts';
import { checkKey } from './keys.ts';
import { keysCondition } from './keys-state.ts';
import { ownDataConditions } from './own-data-state.ts';
import { whyUpdateWaits } from './plan.ts';
import { failedPodCondition } from './pod-failures.ts';
import { podCondition } from './pod-state.ts';
import { restStatus } from './rest-status.ts';
import { voteStatus } from './stake-status.ts';
import { takenName } from './taken-names.ts';
import { isAboutSize, volumeCondition, volumeSizeOf } from './volume-state.ts';
import type { NodeWorld } from './world.ts';

/** ShardsHeld stays True for this long after a new version was certified, so that it does not flap. */
const FETCH_GRACE_MS = 20_000;

/** Names of models by uid: reports contain uids. */
export type ModelNames = ReadonlyMap<string, string>;

/** Why models are not being trained, by uid. */
export type PausedModels = ReadonlyMap<string, Pause | 'NoData' | undefined>;

/**
 * The status of a ValidatorNode. A recorded peer id and public key are never removed.
 * @param paused the models whose training is paused on purpose
 */
export function nodeStatus(
  world: NodeWorld,
  models: ModelNames,
  paused: PausedModels = new Map(),
): ValidatorNodeStatus {
  const { node, pod, received, now } = world;
  const before = node.status;
  const identity = checkKey(node, 'identity', world.identity, before?.peerId);
  const stake = checkKey(node, 'stake', world.stake, before?.stake?.publicKey);
  const peerId = identity.is === 'ready' ? identity.name : before?.peerId;
  const publicKey = stake.is === 'ready' ? stake.name : before?.stake?.publicKey;
  const evidence = evidenceOf(world, publicKey);
  const conviction = convictionOf(world, publicKey);
  const desiredConditions = [
    ...nodeConditions(world, paused),
    trustedCondition(evidence ?? conviction, node.metadata.name, node.spec.stake.keySecretRef !== undefined),
  ];
  const conditions = updateConditions(before?.conditions, desiredConditions, node.metadata.generation, now);
  const chunks = received === undefined ? before?.chunks : countChunks(world.holding, received.report);
  const release = releaseOf(validatorImage(pod));
  return {
    observedGeneration: node.metadata.generation,
    ready: readyText(conditions.find(({ type }) => type === 'Ready')),
    conditions,
    ...defined({ peerId }),
    ...(publicKey === undefined
      ? {}
      : {
          stake: {
            publicKey,
            reserved: world.reservation !== undefined && isReservedFor(world.reservation, node),
            ...voteStatus(world),
            ...gapStatus(world),
          },
        }),
    ...restStatus(world),
    ...podOf(world),
    ...defined({ version: release }),
    ...defined({ volumeSize: volumeSizeOf(world) }),
    // Numbers of the last report stay until there is a new one, also when the operator restarts.
    ...(received === undefined ? previousMeasurements(before) : reportedMeasurements(world, received, models)),
    ...(pod === undefined && mustStop(node) ? { peers: 0 } : {}),
    ...defined({ chunks, evidence, conviction }),
  };
}

/** The pod that can sign with the stake key. One that was force-deleted is recorded until it is certain that it has stopped. */
function podOf({ node, pod, forceDeleted }: NodeWorld): Pick<ValidatorNodeStatus, 'podName' | 'podUid' | 'nodeName'> {
  const uid = pod?.metadata.uid ?? forceDeleted?.uid;
  if (uid === undefined) return {};
  const nodeName = pod === undefined ? forceDeleted?.kubeNodeName : pod.spec?.nodeName;
  return { podName: node.metadata.name, podUid: uid, ...(nodeName === undefined ? {} : { nodeName }) };
}

/** The tag of an image (`0.1.0`), or the beginning of its digest. */
function releaseOf(image: string | undefined): string | undefined {
  const [name = '', digest] = image?.split('@') ?? [];
  const tag = /:([^/:]+)$/.exec(name)?.[1];
  return tag ?? digest?.slice(0, 19);
}

function previousMeasurements(before: ValidatorNodeStatus | undefined): Partial<ValidatorNodeStatus> {
  if (before === undefined) return {};
  const { backend, peers, updates, reputation, volumeUsed } = before;
  const models = before.models?.map(({ loading: _, ...measured }) => measured);
  return defined({ backend, peers, updates, models, reputation, volumeUsed });
}

function reportedMeasurements(
  { now }: NodeWorld,
  received: ReceivedReport,
  names: ModelNames,
): Partial<ValidatorNodeStatus> {
  const { report, reputation } = received;
  const { volumeBytes } = report.disk;
  const models = report.models
    .flatMap((model) => {
      const name = names.get(model.uid);
      if (name === undefined) return [];
      const [loss, accuracy] = [formatMeasurement(model.loss), formatMeasurement(model.accuracy)];
      const loading = isFresh(received, now) && model.problem === undefined ? model.loading : undefined;
      return [defined({ name, age: model.age, loss, accuracy, loading })];
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  return {
    backend: report.backend,
    ...(volumeBytes === undefined ? {} : { volumeUsed: `${Math.ceil(volumeBytes / 2 ** 20)}Mi` }),
    peers: isFresh(received, now) ? report.peers : 0,
    ...(models.length === 0 ? {} : { models, updates: Math.max(...models.map(({ age }) => age)) }),
    ...(reputation === undefined
      ? {}
      : {
          reputation: {
            score: formatMeasurement(reputation.score) ?? '0',
            storage: formatMeasurement(reputation.storage) ?? '0',
            learning: formatMeasurement(reputation.learning) ?? '0',
            interactions: formatMeasurement(reputation.interactions) ?? '0',
          },
        }),
  };
}

/** Every condition of a ValidatorNode, Ready first. */
export function nodeConditions(observed: NodeWorld, paused: PausedModels): readonly DesiredCondition[] {
  const world = isReporterGone(observed) ? { ...observed, received: undefined, listening: true } : observed;
  const keys = keysCondition(world);
  const pod =
    world.forceDeleted === undefined
      ? ownPodCondition(world)
      : forceDeletedCondition(world.node.metadata.name, world.forceDeleted, `vn ${world.node.metadata.name}`);
  const connected = connectedCondition(observed);
  const ready = readyCondition(world, [keys, pod, connected]);
  return [
    ready,
    keys,
    pod,
    connected,
    shardsHeldCondition(world),
    learningCondition(world, paused),
    checkpointedCondition(world),
    volumeCondition(world),
    backendCondition(world),
    ...ownDataConditions(world),
    drainOf(world).condition,
    // Nothing is left to do for a stopped validator.
    ...kstatusOf(
      ready.reason === REASONS.ScaledToZero ? { ...ready, status: 'True' } : (withoutAuthority(world) ?? ready),
    ),
  ];
}

/** A validator that runs shows this only as Stalled: it goes on working, and rollouts would take one that is not Ready for broken. */
function withoutAuthority({ authorityProblem }: NodeWorld): DesiredCondition | undefined {
  if (authorityProblem === undefined) return undefined;
  const effect =
    'Without its authority key, the operator starts no pods and gets no reports, so statuses are outdated.';
  return falseCondition('Ready', REASONS.KeyMissing, `${effect} ${authorityProblem}`);
}

function ownPodCondition(world: NodeWorld): DesiredCondition {
  const { node, pod, kubeNode, failed, modelAtRest, awaitedVolume, now } = world;
  if (pod === undefined && modelAtRest !== undefined) return modelAtRest;
  if (pod === undefined && mustStop(node))
    return falseCondition(
      'PodReady',
      REASONS.ScaledToZero,
      `The fleet is ${stopText(node)}. The volume and the keys are kept.`,
    );
  if (awaitedVolume !== undefined)
    return falseCondition(
      'PodReady',
      REASONS.Pending,
      `The pod starts when ${keeperOf(awaitedVolume)} has joined, whose kept volume has versions of a Model. To give these up: ${discardCommand(awaitedVolume)}`,
    );
  const isBackingOff = pod?.metadata.deletionTimestamp === undefined && failed !== undefined && failed.replaceAt > now;
  return pod !== undefined && isBackingOff
    ? failedPodCondition(pod, failed)
    : podCondition(pod, kubeNode, node.status?.nodeName);
}

/** Reasons that the operator would resolve if the ValidatorNode were not paused. */
const WAITING: ReadonlySet<Reason> = new Set([REASONS.Pending, REASONS.InProgress]);

function readyCondition(world: NodeWorld, parts: readonly DesiredCondition[]): DesiredCondition {
  const { node, received, now, refused } = world;
  const refusal = refused.find((one) => !isAboutSize(world, one));
  const [keys, pod] = parts;
  if (node.metadata.deletionTimestamp !== undefined) {
    const { condition, canTerminate } = drainOf(world);
    // Then the deletion waits for a user, who has to know what to do.
    if (canTerminate && pod?.reason === REASONS.NodeLost) return falseCondition('Ready', REASONS.Deleting, pod.message);
    return falseCondition('Ready', REASONS.Deleting, condition.message);
  }
  const taken = takenName(world);
  if (taken !== undefined) return falseCondition('Ready', taken.reason, taken.message);
  // Also while the pod runs, since something in the spec is not applied.
  if (keys?.status === 'True' && refusal !== undefined) return falseCondition('Ready', refusal.reason, refusal.message);
  if (keys?.status === 'True' && world.setting === undefined && world.pod === undefined) {
    const pending = falseCondition('Ready', REASONS.Pending, 'Waiting for the operator to read its authority key.');
    return withoutAuthority(world) ?? pending;
  }
  const full = isFresh(received, now)
    ? received.report.problems.find(({ reason }) => reason === REASONS.VolumeFull)
    : undefined;
  if (full !== undefined) return falseCondition('Ready', REASONS.VolumeFull, full.message);
  const bad = parts.find(({ status }) => status === 'False') ?? parts.find(({ status }) => status !== 'True');
  if (bad !== undefined && node.spec.paused && WAITING.has(bad.reason)) {
    return falseCondition(
      'Ready',
      REASONS.Paused,
      `${bad.message} The operator changes nothing while spec.paused is true.`,
    );
  }
  if (bad !== undefined) return { ...bad, type: 'Ready' };
  const waiting = waitingForData(world);
  if (waiting !== undefined) return waiting;
  if (node.spec.paused)
    return trueCondition(
      'Ready',
      REASONS.Paused,
      'The validator is running. The operator changes nothing while spec.paused is true.',
    );
  const waits = whyUpdateWaits(world);
  const later = waits === undefined ? '' : ` It gets the new default image later: ${waits}.`;
  return trueCondition('Ready', REASONS.Reconciled, `The validator is running and connected.${later}`);
}

/** A validator that has read other data than the rest does not train until a user decides which data are right. */
function waitingForData({ received, now }: NodeWorld): DesiredCondition | undefined {
  const problems = isFresh(received, now) ? received.report.models.map(({ problem }) => problem) : [];
  const changed = problems.find((problem) => problem?.reason === REASONS.DataChanged);
  return changed && falseCondition('Ready', REASONS.DataChanged, changed.message);
}

function shardsHeldCondition(world: NodeWorld): DesiredCondition {
  const { received, now, holding } = world;
  if (!isFresh(received, now)) return withoutReports(world, 'ShardsHeld');
  const missing = holding.filter((shard) => countChunks([shard], received.report).held < (shard.status?.chunks ?? 0));
  if (missing.length === 0)
    return trueCondition('ShardsHeld', REASONS.Reconciled, 'The validator holds every chunk assigned to it.');
  const before = findCondition(world.node, NODE_CONDITIONS.ShardsHeld);
  // Both times are on the clock of the validator, which may be wrong.
  const justCertified = received.report.models.some(
    ({ certified }) => certified !== undefined && received.report.at - certified.at < FETCH_GRACE_MS,
  );
  if (before?.status === 'True' && justCertified) return unchangedCondition(world.node, 'ShardsHeld');
  return falseCondition(
    'ShardsHeld',
    REASONS.InProgress,
    `Fetching chunks of ${missing.map((shard) => shard.metadata.name).join(', ')}.`,
  );
}

function learningCondition(world: NodeWorld, paused: PausedModels): DesiredCondition {
  const { received, now } = world;
  if (isServer(world.node)) return falseCondition('Learning', REASONS.Reconciled, 'A server does not train.');
  if (!isFresh(received, now)) return withoutReports(world, 'Learning');
  const models = received.report.models.filter(({ uid }) => paused.get(uid) !== 'NoData');
  if (paused.size > 0 && [...paused.values()].every((why) => why === 'NoData'))
    return falseCondition(
      'Learning',
      REASONS.Reconciled,
      'No Model in this network has data for this validator to train on.',
    );
  // Training does not need vLLM.
  const problem = models
    .filter(({ uid }) => paused.get(uid) !== REASONS.RoundsCompleted)
    .map((model) => model.problem)
    .find((one) => one && one.reason !== REASONS.EngineUnavailable);
  if (problem !== undefined)
    return falseCondition('Learning', knownReason(problem.reason, REASONS.Stuck), problem.message);
  if (models.length === 0) return falseCondition('Learning', REASONS.Pending, 'There is no Model in this network yet.');
  const pauses = models.map(({ uid }) => paused.get(uid));
  // Before the other cases, since a validator that has joined later never trains.
  if (pauses.every((why) => why !== undefined) && pauses.includes(REASONS.Suspended))
    return falseCondition('Learning', REASONS.Suspended, SUSPENDED);
  if (pauses.every((why) => why !== undefined) && pauses.includes(REASONS.PrivacyBudgetSpent))
    return falseCondition('Learning', REASONS.PrivacyBudgetSpent, BUDGET_SPENT);
  if (pauses.every((why) => why !== undefined) && pauses.includes(REASONS.EpochsCompleted))
    return falseCondition('Learning', REASONS.EpochsCompleted, EPOCHS_COMPLETED);
  if (pauses.every((why) => why !== undefined) && pauses.includes(REASONS.RoundsCompleted))
    return falseCondition('Learning', REASONS.RoundsCompleted, ROUNDS_COMPLETED);
  if (pauses.every((why) => why !== undefined) && pauses.includes(REASONS.StoppedForHarm))
    return falseCondition('Learning', REASONS.StoppedForHarm, STOPPED_FOR_HARM);
  const stopped = pauses.includes(REASONS.EarlyStopped)
    ? falseCondition('Learning', REASONS.EarlyStopped, EARLY_STOPPED)
    : falseCondition('Learning', REASONS.TargetReached, TARGET_REACHED);
  if (models.every(({ isAtRest }, at) => isAtRest && pauses[at] !== undefined)) return stopped;
  const trainedAt = received.trainedAt.size === 0 ? undefined : Math.max(...received.trainedAt.values());
  const isResting =
    models.some(({ isPaused }) => isPaused) && models.every(({ isPaused }, at) => isPaused ?? pauses[at]);
  if (isResting && now - (trainedAt ?? 0) >= STUCK_MS) return falseCondition('Learning', REASONS.JobPaused, JOB_PAUSED);
  if (trainedAt === undefined) {
    const loading = models.map((model) => model.loading).find((one) => one !== undefined);
    const why = loading === undefined ? '' : `: the validator is ${loading}`;
    return falseCondition('Learning', REASONS.Pending, `Training has not started yet${why}.`);
  }
  const alone = received.report.problems.find(({ reason }) => reason === REASONS.LearnsAlone);
  if (alone !== undefined) return falseCondition('Learning', REASONS.LearnsAlone, alone.message);
  if (now - trainedAt < STUCK_MS) {
    return trueCondition('Learning', REASONS.Reconciled, 'The validator is training.');
  }
  if (pauses.every((why) => why !== undefined)) return stopped;
  if (now - trainedAt < (world.longestRoundMs ?? 0))
    return trueCondition('Learning', REASONS.Reconciled, 'The validator is training.');
  const [awaited] = models.flatMap(({ commonRounds }) => awaitedMembersText(commonRounds) ?? []);
  if (awaited !== undefined) return falseCondition('Learning', REASONS.Pending, awaited);
  return falseCondition(
    'Learning',
    REASONS.Stuck,
    'The validator has not trained for a minute. See the logs of its pod.',
  );
}

/** Checkpoint errors do not stop the training, so Ready does not depend on this condition. */
function checkpointedCondition(world: NodeWorld): DesiredCondition {
  const { received, now } = world;
  if (!isFresh(received, now)) return withoutReports(world, 'Checkpointed');
  const problem = received.report.problems.find(
    ({ reason }) => reason === REASONS.CheckpointFailed || reason === REASONS.CheckpointUnusable,
  );
  if (problem !== undefined)
    return falseCondition('Checkpointed', knownReason(problem.reason, REASONS.Stuck), problem.message);
  return trueCondition('Checkpointed', REASONS.Reconciled, 'No checkpoint errors.');
}

/**
 * A condition that depends on reports, while there are none. It keeps its status until the operator has listened for long
 * enough.
 */
function withoutReports(world: NodeWorld, type: string): DesiredCondition {
  if (!world.listening) return unchangedCondition(world.node, type);
  return unknownCondition(type, REASONS.NoReports, 'The validator is not reporting.');
}
