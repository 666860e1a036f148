import { ANNOTATIONS, keySecretName, REASONS, reservationName } from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';
import {
  Controller,
  controllerOf,
  type Existing,
  keyOf,
  Pod,
  type ReconcileContext,
  type ReconcileResult,
} from '../../lib/kube/index.ts';
import { StakeKeyReservation, ValidatorNode } from '../kinds.ts';
import type { TerminatedPods } from '../node/force-deleted-pod.ts';
import {
  confirmedBy,
  FORCE_DELETED_POLL_MS,
  type ForceDeletedPod,
  forceDeletedCondition,
  forceDeletedPod,
} from '../node/force-deleted-pod.ts';
import { stakeKeyOf } from '../objects/pod.ts';
import { revokedAt } from '../objects/reservation.ts';
import { falseCondition, kstatusOf, trueCondition, updateConditions } from '../reconcile/conditions.ts';
import { perform } from '../reconcile/perform.ts';
import { keysOf, lookup, relevant, watched } from '../watch/watched.ts';
import { type LiveHolder, planReservation } from './plan.ts';

/** Minimum age of a reservation before it is released, so that the caches have caught up with its creation. */
const SETTLE_MS = 10_000;

/** What the controller of StakeKeyReservations needs. */
export interface ReservationDependencies {
  readonly terminatedPods: TerminatedPods;
  /** Unix ms. */
  readonly now: () => number;
}

/**
 * Reconciles StakeKeyReservations: releases those whose ValidatorNode no longer exists. No other controller writes their status.
 * @param served whether this operator manages the namespace
 */
export function reservationController(
  deps: ReservationDependencies,
  served: (namespace: string) => boolean,
): Controller<StakeKeyReservation> {
  return new Controller(StakeKeyReservation, watched.reservations)
    .watches(
      ValidatorNode,
      ({ metadata, status }, stores) => {
        const publicKey = status?.stake?.publicKey;
        const held = keysOf(stores.of(StakeKeyReservation).byIndex('holder', metadata.uid));
        return publicKey === undefined ? held : [...held, { namespace: '', name: reservationName(publicKey) }];
      },
      { ...watched.nodes, on: relevant.node },
    )
    .run((context) => reconcileReservation(context, deps, served));
}

async function reconcileReservation(
  context: ReconcileContext,
  deps: ReservationDependencies,
  served: (namespace: string) => boolean,
): Promise<ReconcileResult> {
  const { stores, key } = context;
  const reservation = stores.of(StakeKeyReservation).get(key);
  if (reservation === undefined || reservation.metadata.deletionTimestamp !== undefined) return {};
  const { namespace, name, uid } = reservation.spec.nodeRef;
  // The namespace belongs to another operator.
  if (!served(namespace)) return {};
  const holder = { namespace, name };
  const seen = stores.of(ValidatorNode).get(holder);
  const pod = stores.of(Pod).get(holder);
  const recorded = seen?.status?.stake?.publicKey;
  const { publicKey } = reservation.spec;
  const isInUse =
    seen?.metadata.uid === uid &&
    (recorded === undefined || recorded === publicKey || (pod !== undefined && stakeKeyOf(pod) === publicKey));
  if (isInUse) {
    await writeStatus(context, deps, reservation, seen);
    return {};
  }
  const now = await readLiveHolder(context, deps, reservation);
  const age = deps.now() - Date.parse(reservation.metadata.creationTimestamp);
  if (age < SETTLE_MS) return { requeueAfterMs: SETTLE_MS - age };
  const actions = planReservation(reservation, now, keyOf(reservation));
  await perform(context, actions);
  if (actions.length > 0) return {};
  await writeStatus(context, deps, reservation, now.nodeUid === uid ? seen : undefined, now.forceDeleted);
  return { requeueAfterMs: now.forceDeleted?.isStopping === true ? FORCE_DELETED_POLL_MS : SETTLE_MS };
}

/** Asks the API server who holds the lock: before it is released, the cache may be out of date. */
async function readLiveHolder(
  { client, stores }: ReconcileContext,
  deps: ReservationDependencies,
  { metadata, spec, status }: Existing<StakeKeyReservation>,
): Promise<LiveHolder> {
  const { namespace, name, uid } = spec.nodeRef;
  const [node, pod] = await Promise.all([
    client.find(ValidatorNode, { namespace, name }),
    client.find(Pod, { namespace, name }),
  ]);
  const isHolder = node?.metadata.uid === uid;
  // The reservation remembers the pod of a ValidatorNode that was removed without its finalizer.
  const last = (isHolder ? node.status : undefined) ?? status ?? {};
  const confirmed = [metadata.annotations?.[ANNOTATIONS.podIsGone], isHolder ? confirmedBy(node) : undefined];
  const forceDeleted =
    last.podUid === undefined || last.podUid === pod?.metadata.uid || confirmed.includes(last.podUid)
      ? undefined
      : forceDeletedPod(last, undefined, {
          ended: deps.terminatedPods,
          kubeNode: (kubeNodeName) => lookup.kubeNode(stores, kubeNodeName),
        });
  return {
    nodeUid: node?.metadata.uid,
    podOwner: pod === undefined ? undefined : controllerOf(pod)?.uid,
    forceDeleted,
    ...(node === undefined ? {} : { signsWith: signsWith(node, pod) }),
  };
}

function signsWith(node: ValidatorNode, pod: Pod | undefined): NonNullable<LiveHolder['signsWith']> {
  const mounted = (pod?.spec?.volumes ?? []).flatMap(({ secret }) => secret?.secretName ?? []);
  return {
    publicKey: node.status?.stake?.publicKey,
    podKey: pod === undefined ? undefined : stakeKeyOf(pod),
    secrets: new Set([keySecretName(node, 'stake'), ...mounted]),
  };
}

/** @param node the holder, if it still exists */
async function writeStatus(
  context: ReconcileContext,
  deps: ReservationDependencies,
  reservation: Existing<StakeKeyReservation>,
  node: ValidatorNode | undefined,
  forceDeleted?: ForceDeletedPod,
): Promise<void> {
  const { namespace, name } = reservation.spec.nodeRef;
  const { generation } = reservation.metadata;
  const lost =
    forceDeleted === undefined
      ? undefined
      : forceDeletedCondition(name, forceDeleted, `skr ${reservation.metadata.name}`);
  const revoked = revokedAt(reservation);
  const ready =
    revoked !== undefined
      ? falseCondition('Ready', REASONS.KeyRevoked, `The key was revoked at ${revoked}, and no validator can use it.`)
      : lost === undefined || node !== undefined
        ? trueCondition('Ready', REASONS.Reconciled, `Reserved for ValidatorNode ${namespace}/${name}.`)
        : { ...lost, type: 'Ready' };
  const { podUid, nodeName } = node?.status ?? reservation.status ?? {};
  await context.setStatus(reservation, {
    ...defined({ observedGeneration: generation, podUid, nodeName }),
    conditions: updateConditions(reservation.status?.conditions, [ready, ...kstatusOf(ready)], generation, deps.now()),
  });
}
