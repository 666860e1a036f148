import type { Existing, ObjectKey } from '../../lib/kube/index.ts';
import { StakeKeyReservation } from '../kinds.ts';
import { STAKE_SECRET } from '../labels.ts';
import type { ForceDeletedPod } from '../node/force-deleted-pod.ts';
import { revokedAt } from '../objects/reservation.ts';
import type { Action } from '../reconcile/action.ts';

/** What the API server has under the name of the holder. */
export interface LiveHolder {
  /** uid of the ValidatorNode of that name; undefined if there is none. */
  readonly nodeUid: string | undefined;
  /** uid of the controller of the pod of that name; undefined if there is none. */
  readonly podOwner: string | undefined;
  /** The holder's last pod, if it has disappeared and may still run. */
  readonly forceDeleted?: ForceDeletedPod | undefined;
  /** The stake keys of that ValidatorNode, if it exists. */
  readonly signsWith?: {
    /** The recorded public key. */
    readonly publicKey: string | undefined;
    /** Public key that its pod was started with, if there is a pod and it says so. */
    readonly podKey?: string | undefined;
    /** Secrets with a stake key that its spec names, or that its pod has mounted. */
    readonly secrets: ReadonlySet<string>;
  };
}

/**
 * Releases a reservation whose ValidatorNode and pod no longer exist. Normally the finalizer does that; this is for a
 * ValidatorNode whose finalizer was removed by force. It also releases a key that the ValidatorNode no longer uses because its
 * spec names another Secret, or the Secret has another key, once no pod can sign with the old one.
 */
export function planReservation(
  reservation: Existing<StakeKeyReservation>,
  holder: LiveHolder,
  key: ObjectKey,
): readonly Action[] {
  if (revokedAt(reservation) !== undefined) return [];
  const { uid } = reservation.spec.nodeRef;
  const lives = holder.nodeUid === uid || holder.podOwner === uid;
  if (holder.forceDeleted !== undefined || (lives && !usesAnotherKey(reservation, holder))) return [];
  return [{ do: 'delete', kind: StakeKeyReservation, key, uid: reservation.metadata.uid }];
}

function usesAnotherKey({ metadata, spec }: StakeKeyReservation, { nodeUid, signsWith }: LiveHolder): boolean {
  const secret = metadata.annotations?.[STAKE_SECRET];
  if (nodeUid !== spec.nodeRef.uid || secret === undefined || signsWith?.publicKey === undefined) return false;
  if (signsWith.publicKey === spec.publicKey) return false;
  if (signsWith.podKey !== undefined) return signsWith.podKey !== spec.publicKey;
  // Without that information, a signer may still have the key in memory that was replaced within the same Secret.
  return !signsWith.secrets.has(secret);
}
