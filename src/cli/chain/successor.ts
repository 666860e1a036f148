/** Keeps stake keys from serving two deployments of one name. */
import { findCondition, isJointNetwork, NETWORK_CONDITIONS, REASONS } from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { failed, usageError } from '../../client/errors.ts';
import { deepEqual } from '../../lib/base/index.ts';
import { type DeploymentFile, deploymentOf } from '../../market/chain/index.ts';
import {
  addedSpentSeats,
  NEW_SEATS_FIX,
  resolveAgreements,
  spentKeysText,
  spentSeats,
} from '../../network/joint/index.ts';
import { readNetwork } from '../network/joint-network.ts';
import type { ChosenNetwork } from './founders.ts';
import { validatorsOf } from './stake-keys.ts';

/**
 * Checks that the keys of a network can found another deployment.
 * @returns with one owner and `keepsName`, the name of its present deployment
 * @throws CommandError
 */
export async function checkNextDeployment(
  connection: Connection,
  network: ChosenNetwork,
  keepsName = false,
): Promise<string | undefined> {
  if (isJoint(network)) return void (await checkSeats(connection, network));
  if (!keepsName) return undefined;
  const name = network.object?.status?.chain?.network;
  if (name === undefined) {
    throw usageError(`Network ${network.name} has no deployment whose name it could keep.`, 'Leave out --keep-name.');
  }
  await checkValidators(connection, network);
  return name;
}

/** Checks that the keys of a network can serve the deployment of a file. @throws CommandError */
export async function checkKeysFor(
  connection: Connection,
  network: ChosenNetwork,
  file: DeploymentFile,
): Promise<void> {
  if (isJoint(network)) return checkSeats(connection, network, file);
  const { object } = network;
  if (object?.spec.chain === undefined || object.status?.chain?.network !== file.network) return;
  // After a refused change, the deposits in the status are still those of the deployment that the owner returns to.
  if (findCondition(object, NETWORK_CONDITIONS.ChainConnected)?.reason === REASONS.WrongDeployment) return;
  if (!deepEqual(deploymentOf(object.spec.chain), deploymentOf(file))) await checkValidators(connection, network);
}

const isJoint = ({ object }: ChosenNetwork): boolean => object !== undefined && isJointNetwork(object);

async function checkSeats(connection: Connection, network: ChosenNetwork, file?: DeploymentFile): Promise<void> {
  const { current, chain } = resolveAgreements((await readNetwork(connection, network.name)).record);
  if (current === undefined) return;
  const earlier = chain.map(({ agreement }) => agreement);
  const spent =
    file === undefined
      ? spentSeats({ owners: current.owners }, earlier)
      : addedSpentSeats({ ...current, chain: deploymentOf(file) }, earlier);
  refuse(spent, NEW_SEATS_FIX);
}

async function checkValidators(connection: Connection, network: ChosenNetwork): Promise<void> {
  const validators = await validatorsOf(connection, network.name);
  const spent = validators.flatMap(({ metadata, status }) => (status?.stake?.deposit === undefined ? [] : metadata));
  refuse(spent, 'Give notice for their deposits, and replace these keys: see docs/market/moving.md.');
}

function refuse(spent: readonly { readonly name: string }[], fix: string): void {
  if (spent.length > 0) throw failed(spentKeysText(spent.map(({ name }) => name)), fix);
}
