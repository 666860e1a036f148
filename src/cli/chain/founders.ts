/** The network in the cluster that a deployment is for, with its founders. */
import { isJointNetwork, type Network } from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { listedKinds } from '../../client/cluster/list.ts';
import { failed, usageError } from '../../client/errors.ts';
import { addressOfKey, type Member, wantedLimits } from '../../market/chain/index.ts';
import { resolveAgreements, seatsOf } from '../../network/joint/index.ts';
import { listNetworks, readNetwork } from '../network/joint-network.ts';
import { validatorsOf } from './stake-keys.ts';

export interface ChosenNetwork {
  readonly name: string;
  /** A network of one owner has no Network until it is connected. */
  readonly object: Network | undefined;
}

export interface Founding {
  /** The id of a joint network. */
  readonly id: string | undefined;
  readonly founders: readonly (Member & { readonly name: string })[];
  readonly endpoints: readonly string[];
}

/** The network with a name, or the only one that has a Network, or else the only one that has validators. @throws CommandError */
export async function chooseNetwork(connection: Connection, wanted: string | undefined): Promise<ChosenNetwork> {
  const { client, namespace } = connection;
  const objects = await listNetworks(connection);
  const { items } = await client.list(listedKinds.nodes, { namespace });
  const declared = objects.map(({ metadata }) => metadata.name);
  const all = [...new Set([...declared, ...items.map(({ spec }) => spec.network)])];
  const [name, ...others] =
    wanted === undefined ? (declared.length > 0 ? declared : all) : all.filter((one) => one === wanted);
  if (others.length > 0) {
    throw usageError(`Namespace ${namespace} has several networks: ${all.join(', ')}.`, 'Choose one with --network.');
  }
  if (name !== undefined) return { name, object: objects.find(({ metadata }) => metadata.name === name) };
  throw failed(
    `Namespace ${namespace} has no validators${wanted === undefined ? '' : ` in the network ${wanted}`}.`,
    all.length === 0 ? 'Create a ValidatorFleet first.' : `Choose among ${all.join(', ')}.`,
  );
}

/** The seats of the agreement in force, or with one owner all validators. @throws CommandError */
export async function foundingOf(connection: Connection, { name, object }: ChosenNetwork): Promise<Founding> {
  if (object !== undefined && isJointNetwork(object)) {
    const { id, current } = resolveAgreements((await readNetwork(connection, name)).record);
    if (current === undefined) {
      throw failed(`Network ${name} has no agreement in force.`, 'Make one first: see `murmur network --help`.');
    }
    const seats = seatsOf(current);
    const endpoints = seats.flatMap(({ addresses, peerId }) => addresses.map((address) => `${address}/p2p/${peerId}`));
    return { id, founders: named(seats), endpoints };
  }
  const validators = (await validatorsOf(connection, name)).map(({ metadata, spec, status }) => {
    const stakeKey = status?.stake?.publicKey;
    if (stakeKey !== undefined) return { name: metadata.name, stakeKey, weight: spec.stake.amount };
    throw failed(`${metadata.name} has no stake key yet.`, 'Wait until `murmur status` shows it, and try again.');
  });
  if (validators.length === 0) throw failed(`Network ${name} has no validators.`, 'Create a ValidatorFleet first.');
  return { id: undefined, founders: named(validators), endpoints: object?.status?.endpoints ?? [] };
}

function named(validators: readonly { name: string; stakeKey: string; weight: number }[]): Founding['founders'] {
  const limits = new Map(wantedLimits(validators).map(({ key, limit }) => [key, limit]));
  return validators.map(({ name, stakeKey }) => {
    const key = addressOfKey(stakeKey);
    return { name, key, limit: limits.get(key) ?? 0 };
  });
}

/** Names of the Models that keep a network of one owner from changing the name in its votes. */
export async function modelsWithVersions({ client, namespace }: Connection, network: string): Promise<string[]> {
  const { items } = await client.list(listedKinds.models, { namespace });
  return items
    .filter(({ spec, status }) => spec.network === network && status?.version !== undefined)
    .map(({ metadata }) => metadata.name);
}
