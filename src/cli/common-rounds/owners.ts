import { agreedUidOf, hasCommonRounds, type Model, specOf } from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { listNetworks } from '../../client/cluster/list.ts';

export interface Owners {
  readonly own: string | undefined;
  readonly all: readonly string[];
}

/** Those who should take part in the common rounds of a Model; undefined outside a joint network. */
export async function readOwners(
  { client, namespace }: Connection,
  model: Model,
  signal: AbortSignal,
): Promise<Owners | undefined> {
  if (!hasCommonRounds(specOf(model)) || agreedUidOf(model) === undefined) return undefined;
  const networks = await listNetworks(client, namespace, signal);
  const { spec, status } = networks.find(({ metadata }) => metadata.name === model.spec.network) ?? {};
  return { own: spec?.owner, all: (status?.owners ?? []).map(({ name }) => name) };
}
