import { isServer, KEY_FILE, keySecretName } from '../../api/index.ts';
import type { ValidatorNode } from '../kinds.ts';
import { isUserProvidedKey } from '../objects/key-secret.ts';
import type { KeyKind } from '../reconcile/action.ts';
import { DELETION_WARNING } from '../reconcile/deletion-warning.ts';

/** What is known about the Secret of a key. It never contains the key itself. */
export type KeySecret =
  | { readonly is: 'absent' }
  | {
      readonly is: 'key';
      /** The peer id of an identity key, or the public key of a stake key in hex. */
      readonly name: string;
      readonly uid: string;
      /** The ValidatorNode in its labels. */
      readonly node: string | undefined;
      /** The earlier key that has named this one as its successor. */
      readonly replaces?: string | undefined;
    }
  | { readonly is: 'malformed'; readonly why: string; readonly uid: string; readonly node: string | undefined };

/** Whether a validator can use one of its keys. */
export type KeyCheck =
  | { readonly is: 'ready'; readonly name: string }
  /** The operator has to create it: none was ever recorded. */
  | { readonly is: 'toMake' }
  /** The stake key of a server. */
  | { readonly is: 'unneeded' }
  | {
      readonly is: 'wrong';
      readonly reason: 'KeyMissing' | 'KeyMalformed' | 'NameTaken';
      readonly message: string;
    };

const WORDS: Readonly<Record<KeyKind, string>> = { identity: 'identity key', stake: 'stake key' };

/**
 * A key is created only if none was recorded before. If one was, only that key is accepted: if its Secret is missing or
 * contains another key, the validator does not run until a user restores the Secret.
 * @param recorded peer id or public key from the status
 */
export function checkKey(
  node: ValidatorNode,
  which: KeyKind,
  secret: KeySecret,
  recorded: string | undefined,
): KeyCheck {
  if (which === 'stake' && isServer(node)) return { is: 'unneeded' };
  const what = WORDS[which];
  const name = keySecretName(node, which);
  const isUserProvided = isUserProvidedKey(node, which);
  if (secret.is === 'absent') {
    // If the spec names the Secret of a stake key, the name may be wrong: the message below says so.
    if (recorded !== undefined && !(isUserProvided && which === 'stake')) {
      return wrong(
        'KeyMissing',
        `Secret ${name} with the ${what} of ${recorded} is missing. The operator never replaces a key that was in use. ` +
          `Restore the Secret from a backup, or delete this ValidatorNode and create it again to start with new keys. ${DELETION_WARNING}`,
      );
    }
    if (!isUserProvided) return { is: 'toMake' };
    const field = which === 'identity' ? 'identity.secretRef' : 'stake.keySecretRef';
    return wrong(
      'KeyMissing',
      `Secret ${name}, named by spec.${field}, does not exist. Create it with the ${what} under ${KEY_FILE[which]}, or correct the name.`,
    );
  }
  if (!isUserProvided && secret.node !== node.metadata.name) {
    return wrong(
      'NameTaken',
      `Secret ${name} exists but does not belong to this validator. Rename or delete the Secret, or give this ValidatorNode another name.`,
    );
  }
  if (secret.is === 'malformed') {
    return wrong(
      'KeyMalformed',
      `Secret ${name} does not contain a valid ${what} under ${KEY_FILE[which]}: ${secret.why}. Correct the Secret, or restore it from a backup.`,
    );
  }
  // Users can replace a stake key that they provided, and each key that has named its successor.
  const isReplaceable = (isUserProvided && which === 'stake') || secret.replaces === recorded;
  if (recorded !== undefined && recorded !== secret.name && !isReplaceable) {
    return wrong(
      'KeyMalformed',
      `Secret ${name} contains another ${what} (${secret.name}) than the one in use (${recorded}). ` +
        `Restore the Secret from a backup, or delete this ValidatorNode and create it again to use the new key. ${DELETION_WARNING}`,
    );
  }
  return { is: 'ready', name: secret.name };
}

const wrong = (reason: 'KeyMissing' | 'KeyMalformed' | 'NameTaken', message: string): KeyCheck => ({
  is: 'wrong',
  reason,
  message,
});
