/** Where the key in a validator's Secret comes from. */
import type { Secret } from '../../lib/kube/index.ts';
import type { ValidatorNode } from '../kinds.ts';
import { MADE_FOR } from '../labels.ts';
import type { KeyKind } from '../reconcile/action.ts';

/** Whether the user provides the key. Then the operator neither creates nor deletes the Secret. */
export function isUserProvidedKey(node: ValidatorNode, which: KeyKind): boolean {
  return (which === 'identity' ? node.spec.identity.secretRef : node.spec.stake.keySecretRef) !== undefined;
}

/**
 * Whether the operator created this key for this ValidatorNode (by uid), so that no other has used it. It did not if the key was provided by a
 * user, kept from an earlier ValidatorNode of that name, or restored from a backup.
 */
export function isOwnKey(node: ValidatorNode, which: KeyKind, secret: Secret | undefined): boolean {
  const { uid } = node.metadata;
  return uid !== undefined && !isUserProvidedKey(node, which) && secret?.metadata.annotations?.[MADE_FOR] === uid;
}
