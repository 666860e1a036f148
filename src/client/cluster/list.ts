/** Lists the custom resources of a namespace. */
import {
  KINDS,
  type Model,
  type ModelShard,
  type Network,
  type ValidatorFleet,
  type ValidatorNode,
} from '../../api/index.ts';
import { type Client, defineKind, Forbidden, type Kind, type KubeObject, NotFound } from '../../lib/kube/index.ts';

/** The custom resources of one namespace. */
export interface Listed {
  readonly fleets: readonly ValidatorFleet[];
  readonly nodes: readonly ValidatorNode[];
  readonly models: readonly Model[];
  readonly shards: readonly ModelShard[];
  /** Absent if they were not read. */
  readonly networks?: readonly Network[];
}

/** One of Murmuration's kinds, in the form that the client takes. */
export const clientKind = <T extends KubeObject>(kind: (typeof KINDS)[keyof typeof KINDS]): Kind<T> => {
  const [group = '', version = ''] = kind.apiVersion.split('/');
  return defineKind<T>({ group, version, kind: kind.kind, plural: kind.plural, namespaced: kind.namespaced });
};

/** The custom resource kinds, as the client takes them. */
export const listedKinds = {
  fleets: clientKind<ValidatorFleet>(KINDS.ValidatorFleet),
  nodes: clientKind<ValidatorNode>(KINDS.ValidatorNode),
  models: clientKind<Model>(KINDS.Model),
  shards: clientKind<ModelShard>(KINDS.ModelShard),
} as const;

/** Lists all fleets, validators, models and shards of a namespace. */
export async function listFleets(client: Client, namespace: string, signal: AbortSignal): Promise<Listed> {
  const options = { namespace, signal };
  const [fleets, nodes, models, shards] = await Promise.all([
    client.list(listedKinds.fleets, options),
    client.list(listedKinds.nodes, options),
    client.list(listedKinds.models, options),
    client.list(listedKinds.shards, options),
  ]);
  return { fleets: fleets.items, nodes: nodes.items, models: models.items, shards: shards.items };
}

/** None if an older operator lacks the kind, or an older role the permission. */
export async function listNetworks(
  client: Client,
  namespace: string,
  signal: AbortSignal,
): Promise<readonly Network[]> {
  try {
    return (await client.list(clientKind<Network>(KINDS.Network), { namespace, signal })).items;
  } catch (error) {
    if (error instanceof NotFound || error instanceof Forbidden) return [];
    throw error;
  }
}
