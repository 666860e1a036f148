import type { Connection } from '../../client/cluster/connection.ts';
import { listFleets, listNetworks } from '../../client/cluster/list.ts';
import { type FleetState, fleetState } from './state.ts';

/** Lists the custom resources of a namespace and summarises them. */
export async function readFleets(
  { client, namespace, where }: Pick<Connection, 'client' | 'namespace' | 'where'>,
  now: () => number,
  signal: AbortSignal,
): Promise<FleetState> {
  const [listed, networks] = await Promise.all([
    listFleets(client, namespace, signal),
    listNetworks(client, namespace, signal),
  ]);
  return fleetState({ ...listed, networks }, client.serverTime(now()), where);
}
