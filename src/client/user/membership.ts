/** Memberships of users: ConfigMaps that the operator reads and adds to the charter. */
import { USER_ENTRY_FIELDS, userEntryLabels, userEntryName } from '../../api/index.ts';
import { type Client, ConfigMap, NotFound } from '../../lib/kube/index.ts';
import { timedOut, usageError } from '../errors.ts';
import type { ClientIo } from '../io.ts';
import { type CharterOptions, readVerifiedCharter, type VerifiedCharter } from '../pull/read-charter.ts';

const second = 1000;
const ADMISSION_TIMEOUT_MS = 60 * second;

/** The membership of one user in one network. */
export interface Entry {
  readonly namespace: string;
  readonly network: string;
  readonly peerId: string;
  /** Name of the user, for people who look at the ConfigMap. */
  readonly name: string;
  /** Unix milliseconds. */
  readonly until: number;
}

/** Creates or extends a membership. */
export async function writeEntry(client: Client, entry: Entry, signal: AbortSignal): Promise<void> {
  const { namespace, network, peerId, name, until } = entry;
  const object: ConfigMap = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: userEntryName(network, peerId), namespace, labels: { ...userEntryLabels(network) } },
    data: {
      [USER_ENTRY_FIELDS.peerId]: peerId,
      [USER_ENTRY_FIELDS.name]: name,
      [USER_ENTRY_FIELDS.notAfter]: new Date(until).toISOString(),
    },
  };
  await client.apply(ConfigMap, object, { fieldManager: 'murmur', force: true, signal });
}

/** Removes a membership. @returns whether it existed */
export async function removeEntry(
  client: Client,
  entry: Pick<Entry, 'namespace' | 'network' | 'peerId'>,
): Promise<boolean> {
  const { namespace, network, peerId } = entry;
  try {
    await client.delete(ConfigMap, { namespace, name: userEntryName(network, peerId) });
    return true;
  } catch (error) {
    if (error instanceof NotFound) return false;
    throw error;
  }
}

/** Waits until the charter includes the user and returns it. @throws CommandError if that takes too long */
export async function waitForAdmission(
  from: CharterOptions,
  entry: Entry,
  io: Pick<ClientIo, 'now' | 'wait'>,
): Promise<VerifiedCharter> {
  const end = io.now() + ADMISSION_TIMEOUT_MS;
  const seconds = Math.floor(entry.until / second);
  for (;;) {
    const trusted = await readVerifiedCharter(from);
    const member = trusted.charter.members.find(({ peerId }) => peerId === entry.peerId);
    if (member !== undefined && (member.role !== 'user' || member.notAfter >= seconds)) return trusted;
    if (io.now() >= entry.until) {
      throw usageError(
        `The membership in network ${entry.network} expired before the operator had added it, which takes some seconds.`,
        'Choose a longer time with --for.',
      );
    }
    if (io.now() >= end) {
      const name = userEntryName(entry.network, entry.peerId);
      throw timedOut(
        `The operator did not add the membership in network ${entry.network} within ${ADMISSION_TIMEOUT_MS / second} s (ConfigMap ${entry.namespace}/${name}).`,
        'Check that the operator is running: kubectl get pods -n murmuration-system. A network has at most 256 users.',
      );
    }
    await io.wait(second, from.signal);
  }
}
