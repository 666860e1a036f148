import { z } from 'zod';
import { ABIS, decodeValues } from './abi.ts';
import { workersBytecode } from './compiled/workers.ts';
import { ChainError } from './errors.ts';
import { creationInput } from './read/creations.ts';
import type { Reader } from './read/reader.ts';
import * as record from './read/records.ts';
import type { Setup } from './read/setup.ts';
import { constructorArguments } from './releases.ts';
import { addressSchema } from './schemas.ts';
import type { DeploymentFile, Hex, Member } from './types.ts';

const ORDER = ['governance', 'stakes', 'jobs', 'storage'] as const;
const foundersSchema = z.array(z.object({ key: addressSchema, limit: record.number }));

/**
 * Compares the transactions that created the contracts with the bytecode of their release. The code on the chain would not do: another
 * constructor could leave the same code with other state.
 * @returns the founders
 */
export async function verifyDeployment(
  reader: Reader,
  { network, contractsRelease }: Setup,
  file: DeploymentFile,
): Promise<Member[]> {
  const wrong = (why: string) => new ChainError('WrongContracts', `the deployment cannot be trusted: ${why}`);
  if (file.network !== network) throw wrong('its contracts have another name than its file');
  const argumentsOf = async (contract: (typeof ORDER)[number], hash: Hex | undefined): Promise<Hex> => {
    if (hash === undefined) throw wrong(`its file lacks the transaction that created ${contract}`);
    const input = await creationInput(reader, contract, hash);
    if (input === undefined) throw wrong(`the transaction ${hash} did not create ${contract}`);
    const given = constructorArguments(contractsRelease, contract, input);
    if (given === undefined) throw wrong(`${contract} has other code than release ${contractsRelease} of murmur`);
    return given;
  };
  const [, stakes = '0x'] = await Promise.all(ORDER.map((name, at) => argumentsOf(name, file.transactions[at])));
  if (file.workers !== undefined) {
    const input = await creationInput(reader.withWorkers(file.workers.contract), 'workers', file.workers.transaction);
    if (input !== `${workersBytecode}${reader.addresses.stakes.slice(2).padStart(64, '0')}`)
      throw wrong('its contract for workers has other code than this release of murmur, or belongs to another market');
  }
  const inputs = ABIS.stakes.find((it) => it.type === 'constructor')?.inputs ?? [];
  try {
    // Up to the founders, all releases have the same arguments.
    const common = inputs.slice(0, inputs.findIndex(({ name }) => name === 'founders') + 1);
    return foundersSchema.parse(decodeValues(common, stakes).at(-1));
  } catch {
    throw wrong('its founders cannot be read');
  }
}
