/** Checks a deployment that comes from a file, before it is trusted. */

import type { Connection } from '../../client/cluster/connection.ts';
import { failed } from '../../client/errors.ts';
import { deepEqual } from '../../lib/base/index.ts';
import {
  type Chain,
  ChainError,
  type ChainView,
  type DeploymentFile,
  deploymentOf,
  type Member,
} from '../../market/chain/index.ts';
import { exposuresOf } from './exposures.ts';
import { type ChosenNetwork, foundingOf } from './founders.ts';
import { ownerNames } from './quorums.ts';
import { agreementOf } from './stake-keys.ts';
import { checkKeysFor } from './successor.ts';

/**
 * Checks the chain, the code, the founders and the kind of deposits, before a network uses a deployment.
 * @throws CommandError, ChainError
 */
export async function checkDeployment(
  connection: Connection,
  network: ChosenNetwork,
  chain: Chain,
  file: DeploymentFile,
): Promise<{ readonly view: ChainView; readonly warnings: readonly string[] }> {
  const present = network.object?.spec.chain;
  // A network must be able to change its policy in order to leave such a chain.
  const isInUse = present !== undefined && deepEqual(deploymentOf(present), deploymentOf(file));
  const unsupported = await chain.probe().catch((error: unknown) => {
    if (isInUse && error instanceof ChainError && error.reason === 'Unsupported') return error.message;
    throw error;
  });
  const warnings = await checkFounders(connection, network, file, await chain.verify(file));
  const names = ownerNames(network.object && (await agreementOf(connection, network.object)));
  const view = await chain.view({ at: 'latest', keys: [...names.keys()] });
  if (names.size > 0 && !view.hasFixedDeposits && view.contractsRelease !== '0.3.0') {
    throw failed(
      'This deployment lets each owner choose its deposit, so one of them could outweigh the others.',
      'Make another with `murmur chain deploy`.',
    );
  }
  return { view, warnings: [...(unsupported ? [unsupported] : []), ...warnings, ...exposuresOf(view, names)] };
}

/**
 * Compares the founders of a deployment with the validators of a network.
 * @returns warnings
 * @throws CommandError if it was made for another network, or its keys have served another deployment of this name
 */
async function checkFounders(
  connection: Connection,
  network: ChosenNetwork,
  file: DeploymentFile,
  founders: readonly Member[],
): Promise<string[]> {
  const { id, founders: ours } = await foundingOf(connection, network);
  const differing = founders.filter(({ key, limit }) => !ours.some((one) => one.key === key && one.limit === limit));
  const missing = ours.filter(({ key }) => !founders.some((one) => one.key === key)).map(({ name }) => name);
  // All founders of a deployment that is in use may have been replaced since.
  const isForeign =
    id === undefined
      ? missing.length === ours.length && network.object?.status?.chain?.network !== file.network
      : id !== file.network;
  if (isForeign) {
    throw failed(
      `This deployment was not made for network ${network.name}.`,
      'Check --network, or make one: murmur chain deploy',
    );
  }
  await checkKeysFor(connection, network, file);
  const listed = differing.slice(0, 8).map(({ key, limit }) => `${key} with ${limit}`);
  return [
    differing.length > 0 &&
      `${differing.length} of its founders are not validators of this network, or have another limit than their weight gives: ${listed.join(', ')}. With a third of the deposits, they can stop all pay.`,
    missing.length > 0 && `These are not founders, and need a statement to be admitted: ${missing.join(', ')}.`,
  ].filter((warning) => warning !== false);
}
