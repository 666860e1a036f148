import { AUTHORITY_RECORD } from '../../api/index.ts';

/** Name of the Secret with the authority key. */
export const AUTHORITY_SECRET = 'murmuration-authority';
/** Keys of the Secret's data: the key that signs charters, and the operator's identity key as a peer. */
export const AUTHORITY_FILES = { authority: 'authority.key', overlay: 'overlay.key' } as const;

/** Peer ids of the two keys. */
export interface AuthorityNames {
  readonly authority: string;
  readonly overlay: string;
}

/** What is known about the Secret, without the keys. */
export type AuthoritySecret =
  | { readonly is: 'absent' }
  | { readonly is: 'keys'; readonly names: AuthorityNames }
  | { readonly is: 'malformed'; readonly why: string };

/** What to do about the authority key. */
export type AuthorityPlan =
  | { readonly do: 'make' }
  | { readonly do: 'record'; readonly names: AuthorityNames }
  | { readonly do: 'use'; readonly names: AuthorityNames }
  | { readonly do: 'stop'; readonly reason: 'KeyMissing' | 'KeyMalformed'; readonly message: string };

/**
 * The authority key is created once and never replaced, because validators accept charters only from the key that they know.
 * @param recorded peer ids in the ConfigMap, if it exists
 */
export function planAuthority(
  namespace: string,
  secret: AuthoritySecret,
  recorded: AuthorityNames | undefined,
): AuthorityPlan {
  const where = `Secret ${namespace}/${AUTHORITY_SECRET}`;
  const restore = `Restore it from the backup of \`murmur key export\``;
  const startAgain = `or, to start again with new validators, delete ConfigMap ${namespace}/${AUTHORITY_RECORD} and every ValidatorFleet and ValidatorNode, whose volumes and keys stay only if they have a last copy`;
  if (secret.is === 'absent') {
    if (recorded === undefined) return { do: 'make' };
    const message = `${where} with the authority key ${recorded.authority} is gone. ${restore}, ${startAgain}.`;
    return { do: 'stop', reason: 'KeyMissing', message };
  }
  if (secret.is === 'malformed') {
    return {
      do: 'stop',
      reason: 'KeyMalformed',
      message: `${where} does not contain valid keys: ${secret.why}. ${restore}.`,
    };
  }
  if (recorded === undefined) return { do: 'record', names: secret.names };
  if (recorded.authority !== secret.names.authority) {
    const message =
      `${where} contains another authority key (${secret.names.authority}) than the one in use (${recorded.authority}). ` +
      `${restore}, ${startAgain}. If you have just restored it into a new cluster without validators, delete only that ConfigMap, and restart the operator.`;
    return { do: 'stop', reason: 'KeyMalformed', message };
  }
  return { do: 'use', names: secret.names };
}
