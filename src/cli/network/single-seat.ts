/** Sets up the side of one owner for `invite` and `accept`: a cluster, one validator, and a Network with it as the seat. */
import { API_VERSION, FLEET_NAME_MAX, type Network, nodeName } from '../../api/index.ts';
import { type Connection, withConnection } from '../../client/cluster/connection.ts';
import { listFleets } from '../../client/cluster/list.ts';
import { reasonOf, usageError } from '../../client/errors.ts';
import { type AgreedModel, type Card, modelsInTheWay } from '../../network/joint/index.ts';
import type { Io } from '../io.ts';
import { type Cluster, confirmSending, findCluster, startCluster } from '../train/cluster.ts';
import { newFleet } from '../train/fleet.ts';
import { applyManifest, deleteManifest, type ManifestObject } from '../up/manifest.ts';
import type { ApprovalFlags } from './approval.ts';
import { applyNetwork, findOwnNetwork, newNetwork } from './own-network.ts';
import { type SeatFlags, serviceOf } from './seat-specs.ts';

export interface SingleSeatFlags extends ApprovalFlags, Pick<SeatFlags, 'expose'> {
  readonly file: string;
  readonly owner: string;
  /** `host:port`. */
  readonly address?: string;
  readonly embedded?: boolean;
  readonly out?: string;
}

/**
 * Runs `use` with our card for the network that is named after a model. If that fails before anything is signed, the objects that
 * were created are removed. @throws CommandError
 */
export async function withSeat<T>(
  model: AgreedModel,
  flags: SingleSeatFlags,
  io: Io,
  use: (connection: Connection, card: Card) => Promise<T>,
): Promise<T> {
  const { name } = model;
  if (name.length > FLEET_NAME_MAX)
    throw usageError(`The name ${name} has more than ${FLEET_NAME_MAX} characters.`, 'Invite with a shorter --name.');
  const network = networkOf(name, flags);
  const cluster = await findCluster(flags, io);
  if (cluster.embedded !== undefined) checkEmbedded(flags, io);
  await startCluster(cluster, io);
  return withConnection(cluster.flags, io, async (connection) => {
    const { client, namespace } = connection;
    const present = await findOwnNetwork(connection, name, flags.owner);
    const fleets = (await hasFleet(connection, model, io)) ? [] : [fleetOf(name, cluster)];
    await confirmSending(cluster, { ...flags, namespace }, io);
    try {
      await applyManifest(client, fleets, namespace);
      return await use(connection, await applyNetwork(connection, network, { ...flags, isNew: !present }, io));
    } catch (error) {
      // Also after Ctrl-C, which has ended the first connection.
      const calm = { ...io, signal: AbortSignal.timeout(flags.timeout) };
      await withConnection(cluster.flags, calm, async (again) => {
        if ((await findOwnNetwork(again, name, flags.owner))?.spec.approved?.length) return;
        await deleteManifest(
          again.client,
          [...fleets, ...(present ? [] : [network])],
          namespace,
          calm,
          () => undefined,
        );
      }).catch((left: unknown) => io.note(`! The fleet and the Network ${name} may be left: ${reasonOf(left)}`));
      throw error;
    }
  });
}

function networkOf(name: string, { owner, address, expose }: SingleSeatFlags): Network {
  const service = serviceOf(expose ?? 'NodePort', address);
  if (expose !== 'LoadBalancer' && (address ?? expose) !== undefined && service?.nodePort === undefined) {
    throw usageError(
      'A node port needs an address with a port from 30000 to 32767.',
      'Use --address HOST:30401, or --expose LoadBalancer.',
    );
  }
  return newNetwork(name, owner, [
    { node: nodeName(name, 0), ...(address && { address }), ...(service && { service }) },
  ]);
}

function checkEmbedded({ address, expose }: SingleSeatFlags, io: Io): void {
  if (expose === 'LoadBalancer')
    throw usageError('An embedded cluster has no load balancers.', 'Use --address HOST:30401 instead.');
  if (address !== undefined && !/^(127\.0\.0\.1|localhost):/.test(address))
    io.note(`! An embedded cluster listens on 127.0.0.1 only. Forward ${address} to the same port there.`);
}

/** Other clusters than those of murmur charge for what a fleet asks for, so there it has the default size. */
const fleetOf = (name: string, { isOwn }: Cluster): ManifestObject =>
  isOwn
    ? newFleet({ name, network: name, replicas: 1 })
    : {
        apiVersion: API_VERSION,
        kind: 'ValidatorFleet',
        metadata: { name },
        spec: { replicas: 1, template: { spec: { network: name } } },
      };

/** Whether an earlier run, or the user, has created the fleet. @throws CommandError if the name is in use for something else */
async function hasFleet({ client, namespace }: Connection, model: AgreedModel, io: Io): Promise<boolean> {
  const { name } = model;
  const { fleets, nodes, models } = await listFleets(client, namespace, io.signal);
  const fleet = fleets.find(({ metadata }) => metadata.name === name)?.spec;
  const [taken] = [
    ...modelsInTheWay({ models: [model] }, name, models).map((one) => `Model ${one.name}`),
    ...(fleet === undefined || (fleet.replicas === 1 && fleet.template.spec.network === name) ? [] : [`fleet ${name}`]),
    ...nodes
      .filter(({ metadata, spec }) => spec.network === name && metadata.name !== nodeName(name, 0))
      .map(({ metadata }) => `validator ${metadata.name}`),
  ];
  if (taken === undefined) return fleet !== undefined;
  throw usageError(
    `The name ${name} is needed for a new Model, and for a network of one validator, but the ${taken} uses it.`,
    'Choose another --namespace, or invite with another --name. To change a running network: murmur network propose',
  );
}
