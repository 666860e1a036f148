import {
  type Condition,
  isTrained,
  modelUid,
  NODE_CONDITIONS,
  selectable,
  trains,
  type ValidatorNodeStatus,
} from '../../api/index.ts';
import {
  type AnyKind,
  ConfigMap,
  Conflict,
  Controller,
  Namespace,
  Node,
  type ObjectKey,
  PersistentVolumeClaim,
  Pod,
  type ReconcileContext,
  type ReconcileResult,
  Secret,
  Service,
  type Stores,
} from '../../lib/kube/index.ts';
import { Model, ModelShard, Network, StakeKeyReservation, ValidatorFleet, ValidatorNode } from '../kinds.ts';
import { whyPaused } from '../model/improving.ts';
import { markOf } from '../objects/kept-volume.ts';
import { isUserProvidedKey } from '../objects/key-secret.ts';
import { peerIdOf, stakeKeyOf } from '../objects/pod.ts';
import { isReservedFor } from '../objects/reservation.ts';
import { mustStop, waitsForModel } from '../objects/stopped.ts';
import { onlyHoldsChunks } from '../objects/without-data.ts';
import { isMisplaced } from '../queue/groups.ts';
import type { Action } from '../reconcile/action.ts';
import { checkUnchanged } from '../reconcile/check-unchanged.ts';
import { allBut, conditionEvents } from '../reconcile/condition-events.ts';
import { canonical } from '../reconcile/digest.ts';
import { perform } from '../reconcile/perform.ts';
import type { Refusal } from '../reconcile/refusal.ts';
import { requeueAfter } from '../reconcile/requeue.ts';
import { StatusWriter } from '../reconcile/status-writer.ts';
import { keysOf, labelledNode, lookup, watched } from '../watch/watched.ts';
import { changedField } from './changed-field.ts';
import { buildPod } from './children/pod.ts';
import { FORCE_DELETED_POLL_MS } from './force-deleted-pod.ts';
import { givenUpEvents, givenUpVersions } from './given-up-versions.ts';
import { observeKeptVolume } from './kept/observe.ts';
import { planKeptVolume } from './kept/plan.ts';
import { sourcesOf } from './model-sources.ts';
import { type NodeDependencies, observeNode } from './observe.ts';
import { isControlledBy } from './ownership.ts';
import type { NodeFeature } from './part.ts';
import { planNode, whyUpdateWaits } from './plan.ts';
import { proxyOf } from './pod-settings.ts';
import { needsPlace } from './queue-place.ts';
import { nodeStatus } from './status.ts';
import type { NodeWorld } from './world.ts';

/** More rounds than any validator needs to get its pod. */
const MAX_ROUNDS = 8;
/** Retry delay for requests that the API server refused, and for steps that depend on a user's Secret. */
const RETRY_MS = 10_000;

/** How often a Secret that a user provides is read again: the operator watches only its own. */
const USER_SECRET_RESYNC_MS = 60_000;

/** How often a validator that waits for its queue or for a Model looks at the others, whose changes cause no reconcile. */
const WAITING_POLL_MS = 2_000;

/** How often it is checked whether a kept volume is still needed, or has to be fetched from. */
const KEPT_POLL_MS = 2_000;

/** Conditions whose changes are recorded as events. */
const WITH_EVENTS = allBut(NODE_CONDITIONS, 'PodReady', 'Connected', 'ShardsHeld', 'Learning', 'VolumeSized');

interface ReconcileDependencies extends NodeDependencies {
  readonly features: readonly NodeFeature[];
  readonly writer: StatusWriter<ValidatorNode, ValidatorNodeStatus>;
}

/** Reconciles ValidatorNodes: keys, reservation, volume, Service and pod. No other controller writes their status. */
export function nodeController(deps: NodeDependencies, features: readonly NodeFeature[]): Controller<ValidatorNode> {
  const writer = new StatusWriter<ValidatorNode, ValidatorNodeStatus>(
    (status) => [importantFields(status), features.map((feature) => feature.importantFields?.(status))],
    (_, before, next) => [
      ...conditionEvents(WITH_EVENTS, before?.conditions, next.conditions),
      ...givenUpEvents(before, next),
      ...features.flatMap((feature) => feature.events?.(before, next) ?? []),
    ],
  );
  return new Controller(ValidatorNode, { ...watched.nodes, concurrency: 32 })
    .owns(Pod, watched.pods)
    .owns(Service, watched.services)
    .watches(Secret, labelledNode, watched.secrets)
    .watches(PersistentVolumeClaim, volumeKeys, watched.volumes)
    .watches(
      StakeKeyReservation,
      (reservation, stores) => [
        reservation.spec.nodeRef,
        ...keysOf(stores.of(ValidatorNode).byIndex('publicKey', reservation.spec.publicKey)),
      ],
      watched.reservations,
    )
    .watches(
      Model,
      ({ metadata, spec }, stores) => keysOf(lookup.nodesWithServersOf(stores, metadata.namespace ?? '', spec.network)),
      { ...watched.models, on: 'spec' },
    )
    .watches(
      Network,
      ({ metadata }, stores) => keysOf(lookup.nodesOf(stores, metadata.namespace ?? '', metadata.name)),
      { ...watched.networks, on: proxyOf },
    )
    .watches(
      ModelShard,
      ({ metadata, status }) =>
        (status?.holders ?? []).map(({ node }) => ({ namespace: metadata.namespace ?? '', name: node })),
      watched.shards,
    )
    .watches(Namespace, (namespace, stores) =>
      namespace.metadata.deletionTimestamp === undefined
        ? []
        : keysOf(stores.of(ValidatorNode).list(namespace.metadata.name)),
    )
    .watches(Node, (kubeNode, stores) => keysOf(lookup.podsOn(stores, kubeNode)), watched.kubeNodes)
    .reads(ValidatorFleet, watched.fleets)
    .reads(ConfigMap, watched.keptModels)
    .on(deps.reports.nodes)
    .run((context) => reconcileNode(context, { ...deps, features, writer }));
}

/**
 * Validators that a PersistentVolumeClaim concerns: its owner, or all validators of the network whose models read data from
 * it.
 */
function volumeKeys(volume: PersistentVolumeClaim, stores: Stores): readonly ObjectKey[] {
  const own = labelledNode(volume);
  if (own.length > 0) return own;
  const { namespace = '', name } = volume.metadata;
  return stores
    .of(Model)
    .list(namespace)
    .filter((model) => sourcesOf(model).some(({ claim }) => claim?.claimName === name))
    .flatMap(({ spec }) => keysOf(lookup.nodesWithServersOf(stores, namespace, spec.network)));
}

const importantFields = (status: ValidatorNodeStatus): unknown => [
  status.peerId,
  status.podName,
  status.podUid,
  status.nodeName,
  status.rest,
  status.version,
  status.volumeSize,
  status.stake,
  status.chunks?.assigned,
  status.givenUpVersions,
  status.models?.flatMap(({ name, loading }) => (loading === undefined ? [] : [name, loading])) ?? [],
  status.evidence?.id,
  status.conviction?.id,
];

async function reconcileNode(context: ReconcileContext, deps: ReconcileDependencies): Promise<ReconcileResult> {
  let refused: readonly Refusal[] = [];
  let last = '';
  for (let round = 0; round < MAX_ROUNDS; round++) {
    const world = await observeNode(context, deps, refused);
    if (world === undefined) return reconcileKeptVolume(context, deps);
    const actions = planNode(world);
    const plan = canonical(actions.map((action) => ({ ...action, kind: undefined })));
    // The same plan again: its effect is not in the cache yet, or it was refused. The change will enqueue this key.
    if (actions.length === 0 || plan === last) return finish(context, world, deps, actions.length > 0);
    last = plan;
    // There is no await since the observation, so no other reconcile can count this pod as available.
    const deleted = actions.flatMap((action) => (action.do === 'delete' && action.kind === Pod ? [action.uid] : []));
    for (const uid of deleted) deps.leaving.add(uid);
    try {
      await checkBeforeDeletion(context, world, actions);
      const whyReplaced = await reasonToReplace(context, world, actions);
      refused = await perform(context, actions, {
        keys: deps.keys,
        onDone: (action) => recordEvent(context, world, action, whyReplaced),
        record: async () => {
          await deps.writer.write(context, world.node, statusOf(context, world, deps), deps.now());
        },
      });
    } finally {
      for (const uid of deleted) deps.leaving.delete(uid);
    }
    const [refusal] = refused;
    if (refusal !== undefined) {
      const note = refusal.message;
      context.events.record(world.node, { type: 'Warning', reason: 'Refused', action: 'Apply', note });
      const now = await observeNode(context, deps, refused);
      return now === undefined ? {} : finish(context, now, deps, true);
    }
    if (actions.some((action) => action.do === 'finalizer' && !action.present))
      return requeueAfter(markOf(world.volume) && KEPT_POLL_MS);
  }
  throw new Error(
    `ValidatorNode ${context.key.name} still needs changes after ${MAX_ROUNDS} rounds: its plan does not converge`,
  );
}

/** It has the key of its ValidatorNode, so that no successor gets keys that are being deleted. */
async function reconcileKeptVolume(context: ReconcileContext, { reports }: NodeDependencies): Promise<ReconcileResult> {
  const kept = observeKeptVolume(context.stores, reports, context.key);
  if (kept === undefined) return {};
  const actions = planKeptVolume(kept);
  if (actions.length > 0) await checkUnchanged(context, PersistentVolumeClaim, kept.volume);
  for (const { reason, message } of await perform(context, actions))
    context.events.record(kept.volume, { type: 'Warning', reason, action: 'Apply', note: message });
  return { requeueAfterMs: KEPT_POLL_MS };
}

/**
 * Asks the API server before anything is deleted, and before a volume is created for a validator that had one: the cache may be
 * out of date.
 * @throws Conflict
 */
async function checkBeforeDeletion(
  context: ReconcileContext,
  { node }: NodeWorld,
  actions: readonly Action[],
): Promise<void> {
  const deleted = actions.filter((action) => action.do === 'delete');
  const again =
    node.status?.peerId !== undefined &&
    actions.some((action) => action.do === 'create' && action.kind === PersistentVolumeClaim);
  if (deleted.length === 0 && !again) return;
  await checkUnchanged(context, ValidatorNode, node);
  if (!deleted.some(({ kind }) => isIrreversible(kind))) return;
  const pod = await context.client.find(Pod, context.key);
  if (pod === undefined || !isControlledBy(pod, node)) return;
  const attempt = `delete the keys and the volume of ${context.key.name}`;
  throw new Conflict({ attempt, code: 0 }, 'its pod still exists');
}

const isIrreversible = (kind: AnyKind): boolean => kind === Secret || kind === PersistentVolumeClaim;

/** Why a running pod is replaced, for the event. The cache does not keep the specs of pods, so the pod is read again. */
async function reasonToReplace(
  { client, key }: ReconcileContext,
  { node, pod, setting, reservation, place, modelAtRest }: NodeWorld,
  actions: readonly Action[],
): Promise<string> {
  const isReplaced = actions.some((action) => action.do === 'delete' && action.kind === Pod);
  if (!isReplaced || node.metadata.deletionTimestamp !== undefined || mustStop(node)) return '';
  if (modelAtRest !== undefined) return `later. ${modelAtRest.message}`;
  if (pod?.status?.phase === 'Failed') return `which has failed. ${pod.status.message ?? ''}`.trim();
  if (reservation !== undefined && !isReservedFor(reservation, node))
    return 'because it may no longer use its stake key.';
  if (pod !== undefined && isMisplaced(pod, place)) return 'because the group that it waits with has changed.';
  const live = await client.find(Pod, key);
  const { peerId, stake } = node.status ?? {};
  const [ownStake, ownPeer] = live === undefined ? [] : [stakeKeyOf(live), peerIdOf(live)];
  if (ownStake !== undefined && ownStake !== stake?.publicKey) return 'because its stake key has changed.';
  if (ownPeer !== undefined && ownPeer !== peerId) return 'because its identity key has changed.';
  // Planned without keys, since pods of release 0.1.0 do not name theirs.
  const field =
    live === undefined || setting === undefined
      ? undefined
      : changedField(live, buildPod({ ...node, status: undefined }, setting));
  return `because ${field ?? 'its spec'} has changed.`;
}

/** Events for new keys, and for pods that are created or deleted. */
function recordEvent({ events }: ReconcileContext, { node }: NodeWorld, action: Action, whyReplaced: string): void {
  const say = (reason: string, action: string, note: string): void =>
    events.record(node, { type: 'Normal', reason, action, note });
  if (action.do === 'makeKey') {
    say('KeyMade', 'MakeKey', `Created the ${action.which} key in Secret ${action.secret.metadata.name}.`);
  } else if (action.do === 'create' && action.kind === Pod) {
    say('PodCreated', 'CreatePod', `Created pod ${action.object.metadata.name}.`);
  } else if (action.do === 'delete' && action.kind === Pod) {
    if (node.metadata.deletionTimestamp !== undefined)
      say('PodStopped', 'DeletePod', 'Stopped the pod because the ValidatorNode is being deleted.');
    else if (mustStop(node)) say('PodStopped', 'DeletePod', 'Stopped the pod because the fleet is scaled to zero.');
    else say('PodReplaced', 'DeletePod', `Replacing the pod ${whyReplaced}`);
  }
}

async function finish(
  context: ReconcileContext,
  world: NodeWorld,
  deps: ReconcileDependencies,
  again: boolean,
): Promise<ReconcileResult> {
  const status = statusOf(context, world, deps);
  const afterMs = await deps.writer.write(context, world.node, status, deps.now());
  deps.metrics.observeNode(world.node, status);
  return requeueAfter(
    afterMs,
    again || waitsForUserSecret(status.conditions) ? RETRY_MS : undefined,
    isUserProvidedKey(world.node, 'stake') || isUserProvidedKey(world.node, 'identity')
      ? USER_SECRET_RESYNC_MS
      : undefined,
    pollDelayMs(world),
    (world.awaitedVolume ?? markOf(world.volume)?.copies.find(({ of }) => of === 'versions')) && KEPT_POLL_MS,
    needsPlace(world) || world.modelAtRest !== undefined || waitsForModel(world.node) ? WAITING_POLL_MS : undefined,
    ...deps.features.map((feature) => feature.requeueAfterMs?.(status)),
  );
}

/** The operator does not watch Secrets that users provide, so it has to poll them. */
const waitsForUserSecret = (conditions: readonly Condition[] | undefined): boolean =>
  conditions?.some(({ type, status }) => type === NODE_CONDITIONS.KeysReady && status !== 'True') ?? false;

/** A drain, a backoff or a wait for a force-deleted pod can end without a watch event. */
const pollDelayMs = (world: NodeWorld): number | undefined => {
  const { node, forceDeleted, failed, uploads = [], now } = world;
  if (forceDeleted !== undefined) return FORCE_DELETED_POLL_MS;
  if (failed !== undefined && failed.replaceAt > now) return failed.replaceAt - now;
  const isLeaving =
    node.metadata.deletionTimestamp !== undefined || uploads.length > 0 || (world.heirs?.away.length ?? 0) > 0;
  return isLeaving || whyUpdateWaits(world) !== undefined ? 5_000 : undefined;
};

function statusOf(
  { stores, key }: ReconcileContext,
  world: NodeWorld,
  deps: ReconcileDependencies,
): ValidatorNodeStatus {
  const models = lookup.modelsOf(stores, key.namespace, world.node.spec.network);
  const isTrainedHere = ({ spec }: Model): boolean =>
    isTrained(spec) && trains(selectable(world.node), spec) && !onlyHoldsChunks(world.node, spec);
  const status = nodeStatus(
    world,
    new Map(models.filter(isTrainedHere).map((model) => [modelUid(model), model.metadata.name])),
    new Map(models.map((model) => [modelUid(model), isTrainedHere(model) ? whyPaused(model) : 'NoData'])),
  );
  const whole: ValidatorNodeStatus = { ...status, ...givenUpVersions(world, models) };
  return deps.features.reduce((next, feature) => feature.status(next, world, models), whole);
}
