import { reservationName } from '../../api/index.ts';
import { controllerOf, type Existing, Pod, type Stores } from '../../lib/kube/index.ts';
import { ValidatorNode } from '../kinds.ts';
import { STAKE_KEY } from '../labels.ts';
import { isUserProvidedKey } from '../objects/key-secret.ts';
import type { ReleasedKeys } from './released-keys.ts';

/** Why a stake key without a reservation is not free. */
export type KeyHolder =
  /** A ValidatorNode (`namespace/name`) whose pod signs with it, or may do so. */
  | { readonly is: 'inUse'; readonly by: string }
  /** Its reservation has just disappeared, and the operator of its holder may restore it. */
  | { readonly is: 'justReleased' };

/**
 * Who may sign with a stake key that has no reservation. A user can delete the reservation while its holder runs. The holder then
 * reserves the key again, and no other validator may do so first.
 * @param node the ValidatorNode that wants the key
 */
export function keyHolder(
  stores: Stores,
  released: ReleasedKeys,
  node: Existing<ValidatorNode>,
  publicKey: string,
): KeyHolder | undefined {
  const { uid } = node.metadata;
  const pod = stores
    .of(Pod)
    .byIndex('stakeKey', publicKey)
    .find((one) => controllerOf(one)?.uid !== uid);
  if (pod !== undefined) return { is: 'inUse', by: nameOf(pod) };
  const other = stores
    .of(ValidatorNode)
    .byIndex('publicKey', publicKey)
    .find((one) => one.metadata.uid !== uid && maySign(one, stores, publicKey));
  if (other !== undefined) return { is: 'inUse', by: nameOf(other) };
  const isNew = isUserProvidedKey(node, 'stake') && node.status?.stake?.reserved !== true;
  return isNew && released.isRecent(reservationName(publicKey)) ? { is: 'justReleased' } : undefined;
}

/** Whether a ValidatorNode whose status names the key had it reserved, or has a pod that was started with it. */
function maySign({ metadata, status }: Existing<ValidatorNode>, stores: Stores, publicKey: string): boolean {
  if (status?.stake?.reserved === true) return true;
  const pod = stores.of(Pod).get({ namespace: metadata.namespace ?? '', name: metadata.name });
  if (pod === undefined) return status?.podUid !== undefined;
  return (pod.metadata.annotations?.[STAKE_KEY] ?? publicKey) === publicKey;
}

const nameOf = ({ metadata }: Existing<ValidatorNode> | Existing<Pod>): string =>
  `${metadata.namespace ?? ''}/${metadata.name}`;
