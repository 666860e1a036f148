/** The validators in the cluster that can have deposits. */
import { isJointNetwork, isServer, type Network, type ValidatorNode } from '../../api/index.ts';
import { type Connection, withConnection } from '../../client/cluster/connection.ts';
import { listedKinds } from '../../client/cluster/list.ts';
import { usageError } from '../../client/errors.ts';
import { compareNames } from '../../lib/base/index.ts';
import { type Address, addressOfKey } from '../../market/chain/index.ts';
import { type Agreement, resolveAgreements, shown } from '../../network/joint/index.ts';
import type { Io } from '../io.ts';
import { readNetwork } from '../network/joint-network.ts';
import type { ChainFlags } from './connect.ts';
import { chainOfNetwork } from './network-chain.ts';

/** Notice takes so many periods. */
export const NOTICE_PERIODS = 14;

export interface StakeKey {
  readonly name: string;
  readonly node: ValidatorNode;
  /** Missing until the validator has its key. */
  readonly key: Address | undefined;
}

/** All validators of a network, by name. */
export async function validatorsOf({ client, namespace }: Connection, network: string): Promise<ValidatorNode[]> {
  const { items } = await client.list(listedKinds.nodes, { namespace });
  return items
    .filter(
      ({ metadata, spec }) =>
        spec.network === network && !isServer({ spec }) && metadata.deletionTimestamp === undefined,
    )
    .sort((a, b) => compareNames(a.metadata.name, b.metadata.name));
}

/** In a joint network, only seats can have deposits. */
export async function stakeKeysOf(connection: Connection, network: Network): Promise<StakeKey[]> {
  const seats = isJointNetwork(network) ? network.spec.seats.map(({ node }) => node) : undefined;
  return (await validatorsOf(connection, network.metadata.name))
    .filter(({ metadata }) => seats?.includes(metadata.name) ?? true)
    .map((node) => {
      const publicKey = node.status?.stake?.publicKey;
      return { name: node.metadata.name, node, key: publicKey === undefined ? undefined : addressOfKey(publicKey) };
    });
}

/** Our keys; none with --chain, which needs no cluster. */
export async function ownKeys(flags: ChainFlags, io: Io): Promise<readonly StakeKey[]> {
  if (flags.chain !== undefined) return [];
  return withConnection(flags, io, async (connection) =>
    stakeKeysOf(connection, (await chainOfNetwork(connection, flags.network)).network),
  );
}

/** @throws CommandError */
export function keyNamed(keys: readonly StakeKey[], name: string): StakeKey {
  const found = keys.find((one) => one.name === name);
  if (found !== undefined) return found;
  throw usageError(
    `${shown(name, 70)} is not a validator that can have a deposit.`,
    keys.length === 0
      ? 'Without a cluster, give the address of its key, as `murmur stake status` shows it.'
      : `These can: ${keys.map((one) => one.name).join(', ')}.`,
  );
}

/** The agreement in force; undefined with one owner. */
export async function agreementOf(connection: Connection, network: Network): Promise<Agreement | undefined> {
  if (!isJointNetwork(network)) return undefined;
  return resolveAgreements((await readNetwork(connection, network.metadata.name)).record).current;
}
