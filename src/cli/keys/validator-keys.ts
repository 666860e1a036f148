/** Finds the keys of a validator and the Secrets that contain them. */
import { isServer, KEY_FILE, keySecretName, type ValidatorNode } from '../../api/index.ts';
import { listedKinds } from '../../client/cluster/list.ts';
import { failed } from '../../client/errors.ts';
import { type Client, type Existing, Secret } from '../../lib/kube/index.ts';
import { stakePublicKey } from '../../network/trust/index.ts';
import { type KeyKind, storedKey, type ValidatorKey } from './formats.ts';

/** The cluster and namespace of a command. */
export interface Scope {
  readonly client: Client;
  readonly namespace: string;
}

/** @throws CommandError if there is no such ValidatorNode */
export async function findValidator({ client, namespace }: Scope, name: string): Promise<Existing<ValidatorNode>> {
  const node = await client.find(listedKinds.nodes, { namespace, name });
  if (node !== undefined) return node;
  throw failed(
    `Namespace ${namespace} has no ValidatorNode ${name}.`,
    'List them: murmur key list, or with --namespace.',
  );
}

/** A key of a validator with its Secret. */
export interface KeyWithSecret extends ValidatorKey {
  readonly secretObject: Existing<Secret>;
}

/** Reads a key from its Secret. @throws CommandError */
export async function readValidatorKey(
  { client, namespace }: Scope,
  node: ValidatorNode,
  kind: KeyKind,
): Promise<KeyWithSecret> {
  if (kind === 'stake' && isServer(node))
    throw failed(`${node.metadata.name} is a server, which has no stake key.`, 'List the keys: murmur key list');
  const name = keySecretName(node, kind);
  const secretObject = await client.find(Secret, { namespace, name });
  const text = secretObject?.data?.[KEY_FILE[kind]];
  if (secretObject === undefined || text === undefined) {
    const why = secretObject === undefined ? 'does not exist' : `has no ${KEY_FILE[kind]}`;
    throw failed(
      `Secret ${name} with the ${kind} key of ${node.metadata.name} ${why}.`,
      `See: kubectl describe vn ${node.metadata.name} -n ${namespace}`,
    );
  }
  try {
    return { ...storedKey(kind, new Uint8Array(Buffer.from(text, 'base64')), `Secret ${name}`), secretObject };
  } catch (error) {
    if (!(error instanceof Error && 'reason' in error)) throw error;
    if (kind === 'stake' && isRemote(text, name)) {
      throw failed(
        `The stake key of ${node.metadata.name} is in a Web3Signer or on a PKCS #11 device, and Secret ${name} only says where.`,
        'Use the tools of the signer or device for this key.',
      );
    }
    throw failed(
      `Secret ${name} does not contain a valid ${kind} key: ${String(error.reason)}.`,
      'Restore the Secret from a backup.',
    );
  }
}

/** Whether the Secret describes a remote signer instead of containing a key. */
function isRemote(text: string, where: string): boolean {
  try {
    return stakePublicKey(Buffer.from(text, 'base64'), where) !== '';
  } catch (error) {
    if (error instanceof Error && 'reason' in error) return false;
    throw error;
  }
}
