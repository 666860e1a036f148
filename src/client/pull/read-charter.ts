/** Reads the charter of a network and checks the authority's signature. */
import { AUTHORITY_RECORD, CHARTER_FILE, charterName, RECORD_FIELDS } from '../../api/index.ts';
import { type Client, ConfigMap, Pod } from '../../lib/kube/index.ts';
import {
  type Charter,
  decodeSignedCharter,
  InvalidCharterError,
  openCharter,
  peerIdText,
  type SignedCharter,
} from '../../network/membership/index.ts';
import { unlessForbidden } from '../cluster/connection.ts';
import { systemNamespace } from '../cluster/find-kubeconfig.ts';
import { failed, reasonOf, usageError } from '../errors.ts';

/** The key that signs charters. */
export interface Authority {
  /** Peer id of the key. */
  readonly peerId: string;
  /** Where that peer id was read. */
  readonly from: string;
}

/** A charter with a valid signature of the authority. */
export interface VerifiedCharter {
  readonly charter: Charter;
  /** The charter with its signature, undecoded. */
  readonly signed: SignedCharter;
  readonly authority: Authority;
}

/** The network, and where to find its authority. */
export interface CharterOptions {
  readonly client: Client;
  readonly namespace: string;
  readonly network: string;
  /** A pod of a validator. Its arguments name the authority. */
  readonly pod: string;
  /** Peer id given with --authority. */
  readonly authority: string | undefined;
  readonly signal: AbortSignal;
}

/** Reads the charter that the operator stored in the cluster and verifies it. @throws CommandError */
export async function readVerifiedCharter(where: CharterOptions): Promise<VerifiedCharter> {
  const { client, namespace, network, signal } = where;
  const key = { namespace, name: charterName(network) };
  const record = await client.find(ConfigMap, key, { signal });
  const file = record?.binaryData?.[CHARTER_FILE];
  if (file === undefined) {
    throw failed(
      `The charter of network ${network} is missing (ConfigMap ${namespace}/${key.name}), so certificates cannot be checked.`,
      'Check that the operator is running: kubectl get pods -n murmuration-system',
    );
  }
  const authority = await authorityOf(where);
  try {
    const signed = decodeSignedCharter(Buffer.from(file, 'base64'));
    const expected = { authority: authority.peerId, network: `${namespace}/${network}` };
    return { charter: await openCharter(signed, expected), signed, authority };
  } catch (error) {
    const why = error instanceof InvalidCharterError ? error.message : reasonOf(error);
    throw failed(
      `The charter in ConfigMap ${namespace}/${key.name} is not valid: ${why} (authority from ${authority.from}).`,
      'Do not trust data from this network until the cause is known. The operator writes a new charter when it runs.',
    );
  }
}

async function authorityOf({ client, namespace, pod, authority, signal }: CharterOptions): Promise<Authority> {
  if (authority !== undefined) {
    if (peerIdText.safeParse(authority).success) return { peerId: authority, from: '--authority' };
    throw usageError(
      `"${authority}" is not a peer id.`,
      'Set --authority to the peer id that murmur pull -o json prints, 12D3KooW...',
    );
  }
  const key = { namespace: systemNamespace, name: AUTHORITY_RECORD };
  const record = await unlessForbidden(client.find(ConfigMap, key, { signal }));
  const recorded = record?.data?.[RECORD_FIELDS.authority];
  if (recorded !== undefined) return { peerId: recorded, from: `ConfigMap ${key.namespace}/${key.name}` };
  // The operator may run in another namespace or in one that we may not read. Its validators have the authority as an argument.
  const found = await unlessForbidden(client.find(Pod, { namespace, name: pod }, { signal }));
  const args = found?.spec?.containers.find(({ name }) => name === 'validator')?.args ?? [];
  const told = args[args.indexOf('--authority') + 1];
  if (args.includes('--authority') && told !== undefined) return { peerId: told, from: `Pod ${namespace}/${pod}` };
  throw failed(
    `The authority that signs charters is unknown: ConfigMap ${key.namespace}/${key.name} cannot be read, and Pod ${namespace}/${pod} does not name it.`,
    'Give the peer id of the authority with --authority.',
  );
}
