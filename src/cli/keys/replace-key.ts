import { KEY_FILE, ROTATION_FILE, type ValidatorNode } from '../../api/index.ts';
import { failed } from '../../client/errors.ts';
import { Conflict, type Existing, Secret } from '../../lib/kube/index.ts';
import { announceIdentity, generateIdentity } from '../../network/membership/index.ts';
import { announceKey, generateStakeKey } from '../../network/trust/index.ts';
import { type KeyKind, storedKey, type ValidatorKey } from './formats.ts';
import { readValidatorKey, type Scope } from './validator-keys.ts';

export interface Replaced {
  /** Name of the Secret. */
  readonly secret: string;
  /** The public stake keys in hex, or the peer ids. */
  readonly from: string;
  readonly to: string;
}

/**
 * Puts a new key into the Secret of a validator, with a statement that the old key has signed. The operator then replaces the
 * pod. An old stake key stays reserved until its signer has stopped.
 * @throws CommandError if an earlier replacement is not finished, or the operator is too old for it
 */
export async function replaceKey(scope: Scope, node: Existing<ValidatorNode>, kind: KeyKind): Promise<Replaced> {
  const { name } = node.metadata;
  const { status } = node;
  const old = await readValidatorKey(scope, node, kind);
  if ((kind === 'stake' ? status?.stake?.publicKey : status?.peerId) !== old.name) {
    throw failed(
      `The operator has not adopted the current key of ${name} yet.`,
      `Wait until it has: kubectl describe vn ${name} -n ${scope.namespace}`,
    );
  }
  // Operators of release 0.1.0 do not record the pod, and do not accept a new key.
  if (status?.podName !== undefined && status.podUid === undefined) {
    throw failed('The operator is too old to replace keys.', 'Upgrade it first: helm upgrade.');
  }
  const { stored, name: to } = await newKey(kind);
  const statement = kind === 'stake' ? announceKey(old.secret, to) : await announceIdentity(old.stored, to);
  const base64 = (data: Uint8Array | string): string => Buffer.from(data).toString('base64');
  const data = { [KEY_FILE[kind]]: base64(stored), [ROTATION_FILE[kind]]: base64(statement) };
  const { resourceVersion, name: secret } = old.secretObject.metadata;
  await scope.client
    .patch(Secret, { namespace: scope.namespace, name: secret }, { data }, { resourceVersion })
    .catch((error: unknown) => {
      if (!(error instanceof Conflict)) throw error;
      throw failed(`Secret ${secret} was changed at the same time.`, 'Run the command again.', error);
    });
  return { secret, from: old.name, to };
}

const newKey = async (kind: KeyKind): Promise<ValidatorKey> =>
  storedKey(kind, kind === 'stake' ? generateStakeKey() : (await generateIdentity()).key, 'the new key');
