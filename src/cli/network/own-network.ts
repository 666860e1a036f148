/** Creates our Network, and gets its card. */
import { KINDS, Network, type SeatSpec } from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { usageError } from '../../client/errors.ts';
import type { Card } from '../../network/joint/index.ts';
import type { Io } from '../io.ts';
import { changeSpec, isObserved, type JointNetwork, listNetworks, NetworkKind, waitFor } from './joint-network.ts';
import { removeProxy, storeProxy, type WantedProxy } from './seat-proxy.ts';

/** @throws CommandError if the Network exists, but not for this owner */
export async function findOwnNetwork(
  connection: Connection,
  name: string,
  owner: string,
): Promise<Network | undefined> {
  const present = (await listNetworks(connection)).find(({ metadata }) => metadata.name === name);
  if (present !== undefined && present.spec.owner !== owner) {
    throw usageError(
      `Network ${name} exists ${present.spec.owner === undefined ? 'with a chain, and without an owner' : `with the owner ${present.spec.owner}`}.`,
      present.spec.owner === undefined
        ? 'A joint network needs a deployment of its own. Use another network, or delete the Network.'
        : 'Use that name, or delete the Network.',
    );
  }
  return present;
}

/** @throws CommandError if the API server would refuse it */
export function newNetwork(name: string, owner: string, seats: readonly SeatSpec[]): Network {
  const { apiVersion, kind } = KINDS.Network;
  const parsed = Network.safeParse({ apiVersion, kind, metadata: { name }, spec: { owner, seats } });
  if (!parsed.success) {
    const problems = parsed.error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`);
    throw usageError(`The Network is not valid:\n  ${problems.join('\n  ')}`, 'Correct the name or the flags.');
  }
  return parsed.data;
}

/** Creates a Network, or changes the seats and the proxy of the present one. @throws CommandError */
export async function writeNetwork(
  connection: Connection,
  network: Network,
  { present, wanted }: { readonly present: Network | undefined; readonly wanted: WantedProxy },
  io: Io,
): Promise<void> {
  const { client, namespace } = connection;
  const { name } = network.metadata;
  const before = present?.spec.proxy;
  const proxy = await storeProxy(connection, name, before, wanted, io);
  const spec = { ...network.spec, ...(proxy && { proxy }) };
  if (present === undefined)
    await client.create(NetworkKind, { ...network, metadata: { name, namespace }, spec }, { fieldManager: 'murmur' });
  else await changeSpec(connection, name, () => ({ seats: spec.seats, proxy: proxy ?? (before && null) }));
  if ((proxy === undefined) === (before === undefined)) return;
  // An API server drops the fields that its CRD lacks.
  const isStored = (await client.get(NetworkKind, { namespace, name })).spec.proxy !== undefined;
  if (!isStored) await removeProxy(connection, name);
  if (proxy !== undefined && !isStored)
    io.note(
      '! This cluster does not know spec.proxy, so your seats get none of that. Upgrade the operator and its CRDs.',
    );
  else if (present !== undefined) io.note('The pods of your seats are replaced, since their proxy has changed.');
}

/** @param timeout milliseconds @throws CommandError */
export function waitForCard(connection: Connection, name: string, timeout: number, io: Io): Promise<Card> {
  const result = ({ object }: JointNetwork) => (isObserved(object) ? object.status?.card : undefined);
  return waitFor(connection, name, { what: 'written the card', timeout, result }, io);
}
