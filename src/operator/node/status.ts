import {
  findCondition,
  NODE_CONDITIONS,
  REASONS,
  type Reason,
  readyText,
  type ValidatorNodeStatus,
} from '../../api/index.ts';
import { shardRange } from '../../chunks/index.ts';
import type { ModelShard } from '../kinds.ts';
import { type Heard, isFresh, STUCK_MS } from '../network/heard.ts';
import { type Judgement, judged, kstatusOf, no, unknown, yes } from '../reconcile/conditions.ts';
import { measured } from '../reconcile/numbers.ts';
import { kept, knownReason } from '../reconcile/reported-conditions.ts';
import { heldOf } from '../shard/held-chunks.ts';
import { judgeBackend } from './backend-state.ts';
import { isReservedFor } from './children/reservation.ts';
import { isReporterGone, judgeConnected } from './connection-state.ts';
import { drainOf } from './drain.ts';
import { evidenceOf, judgeTrusted } from './evidence.ts';
import { judgeKey } from './keys.ts';
import { judgeKeys } from './keys-state.ts';
import { whyUpdateWaits } from './plan.ts';
import { judgeFailed } from './pod-failures.ts';
import { judgePod, validatorImage } from './pod-state.ts';
import { mustStop } from './stopped.ts';
import { judgeStray } from './stray-pod.ts';
import { takenName } from './taken-names.ts';
import { isAboutSize, judgeVolume, sizeOf } from './volume-state.ts';
import type { NodeWorld } from './world.ts';

/** ShardsHeld stays True for this long after a new version was certified, so that it does not flap. ms */
const FETCH_GRACE_MS = 20_000;

/** Names of models by uid: reports contain uids. */
export type ModelNames = ReadonlyMap<string, string>;

/**
 * The status of a ValidatorNode. A recorded peer id and public key are never removed.
 * @param resting uids of models whose training has stopped at the target
 */
export function nodeStatus(
  world: NodeWorld,
  models: ModelNames,
  resting: ReadonlySet<string> = new Set(),
): ValidatorNodeStatus {
  const { node, pod, heard, now } = world;
  const before = node.status;
  const identity = judgeKey(node, 'identity', world.identity, before?.peerId);
  const stake = judgeKey(node, 'stake', world.stake, before?.stake?.publicKey);
  const peerId = identity.is === 'ready' ? identity.name : before?.peerId;
  const publicKey = stake.is === 'ready' ? stake.name : before?.stake?.publicKey;
  const evidence = evidenceOf(world, publicKey);
  const judgements = [
    ...judgeNode(world, resting),
    judgeTrusted(evidence, node.metadata.name, node.spec.stake.keySecretRef !== undefined),
  ];
  const conditions = judged(before?.conditions, judgements, node.metadata.generation, now);
  const chunks = chunksOf(world);
  const report = heard?.report;
  const release = releaseOf(validatorImage(pod));
  return {
    observedGeneration: node.metadata.generation,
    ready: readyText(conditions.find(({ type }) => type === 'Ready')),
    conditions,
    ...(peerId === undefined ? {} : { peerId }),
    ...(publicKey === undefined
      ? {}
      : { stake: { publicKey, reserved: world.reservation !== undefined && isReservedFor(world.reservation, node) } }),
    ...podOf(world),
    ...(release === undefined ? {} : { version: release }),
    ...(world.volume === undefined ? {} : { volumeSize: sizeOf(world.volume) }),
    // Numbers of the last report stay until there is a new one, also when the operator restarts.
    ...(report === undefined ? heardBefore(before) : heardNow(world, heard as Heard, models)),
    ...(pod === undefined && mustStop(node) ? { peers: 0 } : {}),
    ...(chunks === undefined ? {} : { chunks }),
    ...(evidence === undefined ? {} : { evidence }),
  };
}

/** The pod that can sign with the stake key. One that was deleted by force is recorded until it is certain that it has stopped. */
function podOf({ node, pod, stray }: NodeWorld): Pick<ValidatorNodeStatus, 'podName' | 'podUid' | 'nodeName'> {
  const uid = pod?.metadata.uid ?? stray?.uid;
  if (uid === undefined) return {};
  const machine = pod === undefined ? stray?.machine : pod.spec?.nodeName;
  return { podName: node.metadata.name, podUid: uid, ...(machine === undefined ? {} : { nodeName: machine }) };
}

/** The tag of an image (`0.1.0`), or the beginning of its digest. */
function releaseOf(image: string | undefined): string | undefined {
  const [name = '', digest] = image?.split('@') ?? [];
  const tag = /:([^/:]+)$/.exec(name)?.[1];
  return tag ?? digest?.slice(0, 19);
}

function heardBefore(before: ValidatorNodeStatus | undefined): Partial<ValidatorNodeStatus> {
  if (before === undefined) return {};
  const { backend, peers, updates, models, reputation } = before;
  const kept = { backend, peers, updates, models, reputation };
  return Object.fromEntries(Object.entries(kept).filter(([, value]) => value !== undefined));
}

function heardNow({ now }: NodeWorld, heard: Heard, names: ModelNames): Partial<ValidatorNodeStatus> {
  const { report, reputation } = heard;
  const models = report.models
    .flatMap((model) => {
      const name = names.get(model.uid);
      if (name === undefined) return [];
      const [loss, accuracy] = [measured(model.loss), measured(model.accuracy)];
      return [
        {
          name,
          age: model.age,
          ...(loss === undefined ? {} : { loss }),
          ...(accuracy === undefined ? {} : { accuracy }),
        },
      ];
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  return {
    backend: report.backend,
    peers: isFresh(heard, now) ? report.peers : 0,
    ...(models.length === 0 ? {} : { models, updates: Math.max(...models.map(({ age }) => age)) }),
    ...(reputation === undefined
      ? {}
      : {
          reputation: {
            score: measured(reputation.score) ?? '0',
            storage: measured(reputation.storage) ?? '0',
            learning: measured(reputation.learning) ?? '0',
            interactions: measured(reputation.interactions) ?? '0',
          },
        }),
  };
}

/** How many chunks of the shard's current version the validator reports. */
function heldChunks(shard: ModelShard, heard: Heard | undefined): number {
  const { versionCid, chunks = 0 } = shard.status ?? {};
  if (versionCid === undefined || chunks === 0) return 0;
  const map = heard === undefined ? undefined : heldOf(heard.report, versionCid);
  if (map === undefined) return 0;
  const [from, to] = shardRange(map.chunks, shard.spec.index, shard.spec.of);
  return map.count(from, to);
}

function chunksOf({ node, holding, heard }: NodeWorld): ValidatorNodeStatus['chunks'] {
  if (heard === undefined) return node.status?.chunks;
  const assigned = holding.reduce((sum, shard) => sum + (shard.status?.chunks ?? 0), 0);
  const parts = holding.map((shard) => ({ shard, held: heldChunks(shard, heard) }));
  const held = parts.reduce((sum, part) => sum + part.held, 0);
  const bytes = parts.reduce((sum, { shard, held: count }) => {
    const { chunks = 0, bytes: whole = 0 } = shard.status ?? {};
    return sum + (chunks === 0 ? 0 : Math.round((whole * count) / chunks));
  }, 0);
  return { held, assigned, bytes, summary: `${held}/${assigned}` };
}

/** Every condition of a ValidatorNode, Ready first. */
export function judgeNode(observed: NodeWorld, resting: ReadonlySet<string>): readonly Judgement[] {
  const world = isReporterGone(observed) ? { ...observed, heard: undefined, listening: true } : observed;
  const keys = judgeKeys(world);
  const pod =
    world.stray === undefined
      ? judgeOwnPod(world)
      : judgeStray(world.node.metadata.name, world.stray, `vn ${world.node.metadata.name}`);
  const connected = judgeConnected(observed);
  const ready = judgeReady(world, [keys, pod, connected]);
  return [
    ready,
    keys,
    pod,
    connected,
    judgeShardsHeld(world),
    judgeLearning(world, resting),
    judgeCheckpointed(world),
    judgeVolume(world),
    judgeBackend(world),
    drainOf(world).condition,
    // Nothing is left to do for a stopped validator.
    ...kstatusOf(ready.reason === REASONS.ScaledToZero ? { ...ready, status: 'True' } : ready),
  ];
}

function judgeOwnPod({ node, pod, machine, failed, now }: NodeWorld): Judgement {
  if (pod === undefined && mustStop(node))
    return no('PodReady', REASONS.ScaledToZero, 'The fleet is scaled to zero. The volume and the keys are kept.');
  const isPausing = pod?.metadata.deletionTimestamp === undefined && failed !== undefined && failed.replaceAt > now;
  return pod !== undefined && isPausing ? judgeFailed(pod, failed) : judgePod(pod, machine);
}

/** Reasons that the operator would resolve if the ValidatorNode were not paused. */
const WAITING: ReadonlySet<Reason> = new Set([REASONS.Pending, REASONS.InProgress]);

function judgeReady(world: NodeWorld, parts: readonly Judgement[]): Judgement {
  const { node, heard, now, refused } = world;
  const refusal = refused.find((one) => !isAboutSize(world, one));
  const [keys, pod] = parts;
  if (node.metadata.deletionTimestamp !== undefined) {
    const { condition, mayGo } = drainOf(world);
    // Then the deletion waits for a user, who has to know what to do.
    if (mayGo && pod?.reason === REASONS.NodeLost) return no('Ready', REASONS.Deleting, pod.message);
    return no('Ready', REASONS.Deleting, condition.message);
  }
  const taken = takenName(world);
  if (taken !== undefined) return no('Ready', taken.reason, taken.message);
  // Also while the pod runs, since something in the spec is not applied.
  if (keys?.status === 'True' && refusal !== undefined) return no('Ready', refusal.reason, refusal.message);
  if (keys?.status === 'True' && world.setting === undefined && world.pod === undefined) {
    if (world.authorityProblem === undefined)
      return no('Ready', REASONS.Pending, 'Waiting for the operator to read its authority key.');
    return no('Ready', REASONS.KeyMissing, 'The authority key of the operator is missing. See the events of its pod.');
  }
  const full = isFresh(heard, now)
    ? heard.report.problems.find(({ reason }) => reason === REASONS.VolumeFull)
    : undefined;
  if (full !== undefined) return no('Ready', REASONS.VolumeFull, full.message);
  const bad = parts.find(({ status }) => status === 'False') ?? parts.find(({ status }) => status !== 'True');
  if (bad !== undefined && node.spec.paused && WAITING.has(bad.reason)) {
    return no('Ready', REASONS.Paused, `${bad.message} The operator changes nothing while spec.paused is true.`);
  }
  if (bad !== undefined) return { ...bad, type: 'Ready' };
  const waiting = waitingForData(world);
  if (waiting !== undefined) return waiting;
  if (node.spec.paused)
    return yes(
      'Ready',
      REASONS.Paused,
      'The validator is running. The operator changes nothing while spec.paused is true.',
    );
  const waits = whyUpdateWaits(world);
  const later = waits === undefined ? '' : ` It gets the new default image later: ${waits}.`;
  return yes('Ready', REASONS.Reconciled, `The validator is running and connected.${later}`);
}

/** A validator that has read other data than the rest does not train until a user decides which data are right. */
function waitingForData({ heard, now }: NodeWorld): Judgement | undefined {
  const problems = isFresh(heard, now) ? heard.report.models.map(({ problem }) => problem) : [];
  const changed = problems.find((problem) => problem?.reason === REASONS.DataChanged);
  return changed && no('Ready', REASONS.DataChanged, changed.message);
}

function judgeShardsHeld(world: NodeWorld): Judgement {
  const { heard, now, holding } = world;
  if (!isFresh(heard, now)) return unheard(world, 'ShardsHeld', 'The validator is not reporting.');
  const missing = holding.filter((shard) => heldChunks(shard, heard) < (shard.status?.chunks ?? 0));
  if (missing.length === 0)
    return yes('ShardsHeld', REASONS.Reconciled, 'The validator holds every chunk assigned to it.');
  const before = findCondition(world.node, NODE_CONDITIONS.ShardsHeld);
  // Both times are on the clock of the validator, which may be wrong.
  const justCertified = heard.report.models.some(
    ({ certified }) => certified !== undefined && heard.report.at - certified.at < FETCH_GRACE_MS,
  );
  if (before?.status === 'True' && justCertified) return kept(world.node, 'ShardsHeld');
  return no(
    'ShardsHeld',
    REASONS.InProgress,
    `Fetching chunks of ${missing.map((shard) => shard.metadata.name).join(', ')}.`,
  );
}

function judgeLearning(world: NodeWorld, resting: ReadonlySet<string>): Judgement {
  const { heard, now } = world;
  if (!isFresh(heard, now)) return unheard(world, 'Learning', 'The validator is not reporting.');
  const problem = heard.report.models.map((model) => model.problem).find((one) => one !== undefined);
  if (problem !== undefined) return no('Learning', knownReason(problem.reason, REASONS.Stuck), problem.message);
  if (heard.report.models.length === 0)
    return no('Learning', REASONS.Pending, 'There is no Model in this network yet.');
  const grewAt = heard.grewAt.size === 0 ? undefined : Math.max(...heard.grewAt.values());
  if (grewAt === undefined) {
    const loading = heard.report.models.map((model) => model.loading).find((one) => one !== undefined);
    const why = loading === undefined ? '' : `: the validator is ${loading}`;
    return no('Learning', REASONS.Pending, `Training has not started yet${why}.`);
  }
  const alone = heard.report.problems.find(({ reason }) => reason === REASONS.LearnsAlone);
  if (alone !== undefined) return no('Learning', REASONS.LearnsAlone, alone.message);
  if (now - grewAt < STUCK_MS) {
    return yes('Learning', REASONS.Reconciled, 'The validator is training.');
  }
  if (heard.report.models.every(({ uid }) => resting.has(uid)))
    return no(
      'Learning',
      REASONS.TargetReached,
      'Training has stopped because the target is reached and learning.stopAtTarget is true.',
    );
  return no('Learning', REASONS.Stuck, 'The validator has not trained for a minute. See the logs of its pod.');
}

/** Checkpoint errors do not stop the training, so Ready does not depend on this condition. */
function judgeCheckpointed(world: NodeWorld): Judgement {
  const { heard, now } = world;
  if (!isFresh(heard, now)) return unheard(world, 'Checkpointed', 'The validator is not reporting.');
  const problem = heard.report.problems.find(
    ({ reason }) => reason === REASONS.CheckpointFailed || reason === REASONS.CheckpointUnusable,
  );
  if (problem !== undefined) return no('Checkpointed', knownReason(problem.reason, REASONS.Stuck), problem.message);
  return yes('Checkpointed', REASONS.Reconciled, 'No checkpoint errors.');
}

/**
 * A condition that depends on reports, while there are none. It keeps its status until the operator has listened for long
 * enough.
 */
function unheard(world: NodeWorld, type: string, message: string): Judgement {
  if (!world.listening) return kept(world.node, type);
  return unknown(type, REASONS.NoReports, message);
}
