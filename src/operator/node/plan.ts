import { ANNOTATIONS, FINALIZER, keySecretName, REASONS } from '../../api/index.ts';
import { parseQuantity, sameQuantity } from '../../lib/base/index.ts';
import {
  controllerOf,
  difference,
  type Existing,
  keyOf,
  PersistentVolumeClaim,
  Pod,
  Secret,
  Service,
} from '../../lib/kube/index.ts';
import { StakeKeyReservation, ValidatorNode } from '../kinds.ts';
import { APP_NAME, convictedLabels, INSTANCE, REPLACE_POD, SCALED_TO_ZERO } from '../labels.ts';
import { isUserProvidedKey } from '../objects/key-secret.ts';
import { isPodReady, isPodTerminal, peerIdOf, podHashOf, stakeKeyOf, validatorImage } from '../objects/pod.ts';
import { isReservedFor, revokedAt } from '../objects/reservation.ts';
import { restOf, runsToHandOver } from '../objects/rest.ts';
import { isConvicted } from '../objects/stake.ts';
import { mustStop, waitsForModel } from '../objects/stopped.ts';
import { isMisplaced } from '../queue/groups.ts';
import { inPlace } from '../queue/queued-pod.ts';
import type { Action, KeyKind } from '../reconcile/action.ts';
import { deletion } from '../reconcile/action.ts';
import { buildKeySecret } from './children/key-secret.ts';
import { withPlacementHints } from './children/placement-hints.ts';
import { buildPod, type PodSetting, plannedPodHash } from './children/pod.ts';
import { lacksPullSecret } from './children/pull-secrets.ts';
import { buildReservation } from './children/reservation.ts';
import { buildService } from './children/service.ts';
import { buildVolume } from './children/volume.ts';
import { drainOf } from './drain.ts';
import { gracefulDeletion } from './grace-period.ts';
import { lastCopiesOf } from './kept/last-copies.ts';
import { isKeptForOthers, planMark, planTakeover } from './kept/plan.ts';
import { wantedPodHash } from './kept-pod.ts';
import { checkKey, type KeySecret } from './keys.ts';
import { isControlledBy, isFromPredecessor, isLabelled } from './ownership.ts';
import { needsPlace } from './queue-place.ts';
import { isVolumeTaken } from './taken-names.ts';
import { sizeOf } from './volume-state.ts';
import type { NodeWorld } from './world.ts';

/**
 * The next actions for one validator. Order, and what each step waits for:
 *
 *     finalizer -> keys, volume, service -> reservation -> status records them -> charter contains it -> pod
 *     fleet scaled to zero -> chunks handed over to validators that keep running -> pod gone
 *     deleted while stopped -> others are woken -> charter contains it -> pod -> drained
 *     drained -> last copies marked -> pod gone -> volume and keys (unless retained or marked), reservation -> finalizer
 *
 * Invariants (test/unit/operator/node/plan.test.ts): no key is created if one was recorded before; no pod exists before its
 * keys are recorded and its stake key is reserved; the reservation is deleted only after the pod has stopped.
 */
export function planNode(world: NodeWorld): readonly Action[] {
  const { node } = world;
  if (node.metadata.deletionTimestamp !== undefined) return [...planRemoval(world), ...planConvicted(world)];
  if (node.spec.paused || world.namespaceTerminating) return [];
  if (!hasFinalizer(node)) return [{ do: 'finalizer', kind: ValidatorNode, object: node, present: true }];
  return [planKeys, planVolume, planTakeover, planService, planPod, planConvicted].flatMap((plan) => plan(world));
}

const hasFinalizer = (node: ValidatorNode): boolean => node.metadata.finalizers?.includes(FINALIZER) ?? false;

function planKeys(world: NodeWorld): readonly Action[] {
  const { node } = world;
  const identity = checkKey(node, 'identity', world.identity, node.status?.peerId);
  const stake = checkKey(node, 'stake', world.stake, node.status?.stake?.publicKey);
  const made: Action[] = [];
  if (identity.is === 'toMake') made.push(makeKey(node, 'identity'));
  if (stake.is === 'toMake') made.push(makeKey(node, 'stake'));
  if (made.length > 0 || identity.is !== 'ready' || world.duplicateIdentity !== undefined) return made;
  if (stake.is === 'unneeded') return node.status?.peerId === identity.name ? [] : [{ do: 'record' }];
  if (stake.is !== 'ready') return [];
  if (world.reservation === undefined) {
    if (world.keyHeld !== undefined) return [];
    return [{ do: 'create', kind: StakeKeyReservation, object: buildReservation(node, stake.name) }];
  }
  if (!isReservedFor(world.reservation, node)) return [];
  const recorded = node.status;
  const isRecorded =
    recorded?.peerId === identity.name && recorded.stake?.publicKey === stake.name && recorded.stake.reserved;
  return isRecorded ? [] : [{ do: 'record' }];
}

const makeKey = (node: ValidatorNode, which: KeyKind): Action => ({
  do: 'makeKey',
  which,
  secret: buildKeySecret(node, which),
});

function planVolume({ node, volume, forceDeleted }: NodeWorld): readonly Action[] {
  const object = buildVolume(node);
  // A new volume has no record of earlier votes, so it must wait until the previous signer has stopped.
  if (volume === undefined && forceDeleted !== undefined) return [];
  if (volume === undefined) return [{ do: 'create', kind: PersistentVolumeClaim, object }];
  if (volume.metadata.deletionTimestamp !== undefined || !isLabelled(volume, node)) return [];
  // Volumes of release 0.1.0 have this label.
  if (volume.metadata.labels?.[INSTANCE] === node.metadata.name) {
    const patch = { metadata: { labels: { [INSTANCE]: null } } };
    return [{ do: 'patch', kind: PersistentVolumeClaim, key: keyOf(volume), patch }];
  }
  // Only the size can change, and a volume cannot shrink.
  const has = sizeOf(volume);
  const wants = node.spec.storage.size;
  return sameQuantity(has, wants) || parseQuantity(has) > parseQuantity(wants)
    ? []
    : [{ do: 'apply', kind: PersistentVolumeClaim, object }];
}

function planService({ node, service }: NodeWorld): readonly Action[] {
  const object = buildService(node);
  if (service === undefined) return [{ do: 'create', kind: Service, object }];
  if (service.metadata.deletionTimestamp !== undefined) return [];
  if (isControlledBy(service, node)) {
    // Changes by others are reverted, since peers need the Service to find the validator.
    return difference(object, service) === undefined ? [] : [{ do: 'apply', kind: Service, object }];
  }
  return isFromPredecessor(service, node) ? [deletion(Service, service)] : [];
}

/** Whether the keys are recorded and the stake key is reserved. Until then there must be no pod that could sign. */
function mayRun(world: NodeWorld): boolean {
  const { node, reservation } = world;
  const identity = checkKey(node, 'identity', world.identity, node.status?.peerId);
  const stake = checkKey(node, 'stake', world.stake, node.status?.stake?.publicKey);
  if (world.duplicateIdentity !== undefined || identity.is !== 'ready' || node.status?.peerId !== identity.name)
    return false;
  if (stake.is === 'unneeded') return true;
  return (
    stake.is === 'ready' &&
    node.status.stake?.publicKey === stake.name &&
    reservation !== undefined &&
    isReservedFor(reservation, node)
  );
}

function planPod(world: NodeWorld): readonly Action[] {
  const { node, pod, setting } = world;
  if (pod === undefined) {
    if (mustStop(node) || setting === undefined || !mayRun(world) || !world.isInCharter) return [];
    // While its status says that it waits, a charter without it may be on its way.
    if (world.modelAtRest !== undefined || waitsForModel(node)) return [];
    if (world.volume?.metadata.deletionTimestamp !== undefined || isVolumeTaken(world)) return [];
    if (world.forceDeleted !== undefined && !isProtected(world)) return [];
    if (world.awaitedVolume !== undefined || isKeptForOthers(world)) return [];
    if (needsPlace(world) && world.place === undefined) return [];
    const built = buildPod(node, setting, world.volume?.metadata.uid);
    const object = inPlace(withPlacementHints(built, node, world.hasZones), world.place);
    return [{ do: 'create', kind: Pod, object }];
  }
  // This holds on a lost node too: the pod is not replaced until it is gone, or a user confirms that it has stopped.
  if (pod.metadata.deletionTimestamp !== undefined) return confirmedGone(node, pod);
  if (!isControlledBy(pod, node)) return isFromPredecessor(pod, node) ? [deletion(Pod, pod)] : [];
  if (mustStop(node) && drainOf(world).canTerminate) return [gracefulDeletion(world, pod)];
  if (isPodTerminal(pod)) return isBackingOff(world, pod) ? [] : [deletion(Pod, pod)];
  if (lostItsKey(world, pod) || isMisplaced(pod, world.place) || world.modelAtRest !== undefined)
    return [deletion(Pod, pod)];
  if (setting === undefined || !mayRun(world)) return [];
  const wanted = wantedHash(world, setting);
  const isStuck = hasOldKey(world, pod) || lacksPullSecret(pod, setting.pullSecrets);
  if (!isStuck && (wanted === podHashOf(pod) || !mayReplace(world, wanted))) return [];
  return [{ ...(isStuck ? deletion(Pod, pod) : gracefulDeletion(world, pod)), successor: buildPod(node, setting) }];
}

const wantedHash = (world: NodeWorld, setting: PodSetting): string =>
  wantedPodHash((one) => plannedPodHash(world.node, one), setting, world);

/** A convicted validator cannot be trusted to fail its own readiness probe. The label is never set back: a new key gets a new pod. */
function planConvicted({ node, pod }: NodeWorld): readonly Action[] {
  if (pod === undefined || !isControlledBy(pod, node) || !isConvicted(node)) return [];
  if (pod.metadata.labels?.[APP_NAME] === convictedLabels[APP_NAME]) return [];
  const patch = { metadata: { uid: pod.metadata.uid, labels: convictedLabels } };
  return [{ do: 'patch', kind: Pod, key: keyOf(pod), patch }];
}

/** Whether a failed pod waits before it is replaced, since the next one would fail too. A changed pod may work, so it does not wait. */
function isBackingOff({ node, setting, failed, now }: NodeWorld, pod: Pod): boolean {
  if (failed === undefined || now >= failed.replaceAt) return false;
  return setting === undefined || plannedPodHash(node, setting) === podHashOf(pod);
}

/**
 * Whether a new pod is safe although the last one was force-deleted a moment ago: the node responds and stops it, and both
 * use the protection store on the same volume, where only the newest signer can sign.
 */
const isProtected = ({ forceDeleted, volume }: NodeWorld): boolean =>
  forceDeleted?.isStopping === true && volume !== undefined;

/** Whether the pod may no longer sign: its key was revoked, or reserved by another validator after a user deleted the reservation. */
function lostItsKey({ node, reservation }: NodeWorld, pod: Pod): boolean {
  if (reservation === undefined || isReservedFor(reservation, node)) return false;
  const recorded = revokedAt(reservation) === undefined ? undefined : node.status?.stake?.publicKey;
  return (stakeKeyOf(pod) ?? recorded) === reservation.spec.publicKey;
}

/** Whether the pod was started with an earlier key of this validator. */
function hasOldKey({ node, identity, stake }: NodeWorld, pod: Pod): boolean {
  const { peerId, stake: recorded } = node.status ?? {};
  return isOld(stake, stakeKeyOf(pod), recorded?.publicKey) || isOld(identity, peerIdOf(pod), peerId);
}

/** A pod of release 0.1.0 does not name its keys. It was created before any key could have a successor. */
const isOld = (secret: KeySecret, ofPod: string | undefined, recorded: string | undefined): boolean =>
  ofPod === undefined ? secret.is === 'key' && secret.replaces !== undefined : ofPod !== recorded;

/** Pods of a fleet are replaced only when the fleet allows it, so that maxUnavailable holds for every kind of change. */
function mayReplace(world: NodeWorld, wanted: string): boolean {
  const { node } = world;
  if (controllerOf(node)?.kind === 'ValidatorFleet') return node.metadata.annotations?.[REPLACE_POD] === wanted;
  return whyUpdateWaits(world) === undefined;
}

/**
 * Why the pod of a validator without a fleet does not get the operator's new default image yet: all validators would stop at once. A change of its
 * own spec does not wait, since the user expects it to be applied.
 */
export function whyUpdateWaits(world: NodeWorld): string | undefined {
  const { node, pod, setting, disruptionBlocker } = world;
  if (controllerOf(node)?.kind === 'ValidatorFleet' || node.spec.image !== undefined) return undefined;
  const image = validatorImage(pod);
  if (setting === undefined || image === undefined || image === setting.image || !isPodReady(pod)) return undefined;
  const isOnlyImage = pod !== undefined && wantedHash(world, { ...setting, image }) === podHashOf(pod);
  return isOnlyImage ? disruptionBlocker() : undefined;
}

/** Removes a pod on a lost node once a user has confirmed that it has stopped. */
function confirmedGone(node: ValidatorNode, pod: Existing<Pod>): readonly Action[] {
  const isConfirmed = node.metadata.annotations?.[ANNOTATIONS.podIsGone] === pod.metadata.uid;
  return isConfirmed ? [deletion(Pod, pod, 0)] : [];
}

function planRemoval(world: NodeWorld): readonly Action[] {
  const { node, pod } = world;
  if (!hasFinalizer(node)) return [];
  const { canTerminate, waitsForFleet } = drainOf(world);
  // First, since shards forget a holder that has stopped.
  const marks = canTerminate && !world.namespaceTerminating ? planMark(world) : [];
  if (marks.length > 0) return marks;
  if (pod !== undefined && isControlledBy(pod, node)) {
    if (pod.metadata.deletionTimestamp !== undefined) return confirmedGone(node, pod);
    if (canTerminate) return [gracefulDeletion(world, pod)];
    // A fleet leaves its deleted validators alone, also when it is suspended.
    if (waitsForFleet && world.heirs?.fleet?.isSuspended && controllerOf(node) !== undefined)
      return [mustStop(node) ? gracefulDeletion(world, pod) : stopMark(node, REASONS.Suspended)];
    return planLastPod(world);
  }
  // Until it is certain that the signer has stopped, its key is not free.
  if (world.forceDeleted !== undefined) return [];
  // The pod may be gone for another reason, while the volume still has the last copy of a chunk.
  if (!canTerminate) return waitsForFleet ? [] : planLastPod(world);
  const left = world.namespaceTerminating ? planRelease(world) : [...planCleanup(world), ...planRelease(world)];
  return left.length > 0 ? left : [{ do: 'finalizer', kind: ValidatorNode, object: node, present: false }];
}

/** Starts a deleted validator that was stopped, so that others can fetch its chunks. Its fleet cannot, since it may be deleted too. */
function planLastPod(world: NodeWorld): readonly Action[] {
  const { node, volume } = world;
  if (restOf(node) === undefined) return [];
  if (mustStop(node)) return [stopMark(node, null)];
  // Until this finalizer is gone, the garbage collector deletes every new child.
  const isCollected = node.metadata.finalizers?.includes('foregroundDeletion');
  if (!runsToHandOver(node) || volume === undefined || isCollected) return [];
  return [...planService(world), ...planPod(world)];
}

function stopMark(node: Existing<ValidatorNode>, mark: string | null): Action {
  const patch = { metadata: { uid: node.metadata.uid, annotations: { [SCALED_TO_ZERO]: mark } } };
  return { do: 'patch', kind: ValidatorNode, key: keyOf(node), patch };
}

function planRelease({ node, reservation }: NodeWorld): readonly Action[] {
  if (reservation === undefined || !isReservedFor(reservation, node)) return [];
  return reservation.metadata.deletionTimestamp === undefined ? [deletion(StakeKeyReservation, reservation)] : [];
}

function planCleanup(world: NodeWorld): readonly Action[] {
  const { node, service, volume } = world;
  const namespace = node.metadata.namespace ?? '';
  const actions: Action[] = [];
  if (service !== undefined && service.metadata.deletionTimestamp === undefined && isControlledBy(service, node)) {
    actions.push(deletion(Service, service));
  }
  if (node.spec.storage.retain === 'Retain' || isKeptForOthers(world) || lastCopiesOf(world).length > 0) return actions;
  if (volume !== undefined && volume.metadata.deletionTimestamp === undefined && isLabelled(volume, node)) {
    actions.push(deletion(PersistentVolumeClaim, volume));
  }
  for (const which of ['identity', 'stake'] as const) {
    const secret = world[which];
    if (secret.is === 'absent' || isUserProvidedKey(node, which) || secret.node !== node.metadata.name) continue;
    actions.push({
      do: 'delete',
      kind: Secret,
      key: { namespace, name: keySecretName(node, which) },
      uid: secret.uid,
    });
  }
  return actions;
}
