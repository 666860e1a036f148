import { listFleets, listNetworks } from '../../client/cluster/list.ts';
import type { Client } from '../../lib/kube/index.ts';
import { type FleetState, fleetState } from './state.ts';

/** Lists the custom resources of a namespace and summarises them. */
export async function readFleets(
  client: Client,
  namespace: string,
  now: () => number,
  signal: AbortSignal,
): Promise<FleetState> {
  const [listed, networks] = await Promise.all([
    listFleets(client, namespace, signal),
    listNetworks(client, namespace, signal),
  ]);
  return fleetState({ ...listed, networks }, now());
}
