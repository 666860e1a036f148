/** The network of the Model that `train --dry-run` prints. */
import { withConnection } from '../../client/cluster/connection.ts';
import { type Listed, listFleets, listNetworks } from '../../client/cluster/list.ts';
import { CommandError } from '../../client/errors.ts';
import type { ClusterFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { findCluster } from './cluster.ts';
import { chooseFleet, type FleetChoice, type FleetOptions } from './fleet.ts';

type Flags = ClusterFlags & { readonly name: string; readonly network?: string; readonly embedded?: boolean };

/**
 * In a cluster that murmur has created, `train` may use a network of its own, and the printed Model must name the same one. A dry run
 * asks no other cluster, and starts none.
 * @param sizes asked only if there is such a cluster, since it may read the files of a base
 * @returns undefined if there is no such cluster, or if it gives no answer to this
 */
export async function fleetOfDryRun(
  flags: Flags,
  sizes: () => Promise<Pick<FleetOptions, 'bytes' | 'isPretrained' | 'needs' | 'machineBytes'>>,
  io: Io,
): Promise<FleetChoice | undefined> {
  try {
    const cluster = await findCluster(flags, io);
    if (!cluster.isOwn || cluster.isNew) return undefined;
    const listed = await withConnection(
      cluster.flags,
      io,
      async ({ client, namespace }): Promise<Listed> => ({
        ...(await listFleets(client, namespace, io.signal)),
        networks: await listNetworks(client, namespace, io.signal),
      }),
    );
    const earlier = listed.models.find(({ metadata }) => metadata.name === flags.name);
    return chooseFleet(listed, {
      ...(await sizes()),
      network: earlier?.spec.network ?? flags.network,
      isOwnCluster: true,
    });
  } catch (error) {
    // The printed comment then says how to choose the network.
    if (error instanceof CommandError) return undefined;
    throw error;
  }
}
