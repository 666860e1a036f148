/** Checks a deployment that comes from a file, before it is trusted. */
import type { DeploymentFile, Member } from '../../chain/index.ts';
import type { Connection } from '../cluster/connection.ts';
import { failed } from '../errors.ts';
import { type ChosenNetwork, foundingOf } from './founders.ts';
import { checkKeysFor } from './successor.ts';

/**
 * Compares the founders of a deployment with the validators of a network.
 * @returns warnings
 * @throws CommandError if it was made for another network, or its keys have served another deployment of this name
 */
export async function checkFounders(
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
