import { z } from 'zod';
import type { Addresses, Contract } from '../abi.ts';
import { ChainError } from '../errors.ts';
import { ZERO_ADDRESS } from '../keys.ts';
import { blockAt, bytes, checkChainId } from '../rpc/blocks.ts';
import type { Rpc } from '../rpc/endpoint.ts';
import { addressSchema } from '../schemas.ts';
import type { ChainView, ContractsRelease, Deployment } from '../types.ts';
import { Reader } from './reader.ts';
import { amount, number } from './records.ts';

/** By `Governance.version`. */
const RELEASES = new Map<string, ContractsRelease>([
  ['1', '0.3.0'],
  ['2', '0.4.0'],
]);

/** What never changes in a deployment. */
export interface Setup
  extends Pick<
    ChainView,
    'network' | 'contractsRelease' | 'genesis' | 'periodSeconds' | 'unit' | 'hasFixedDeposits' | 'token'
  > {
  readonly deployment: Deployment;
  /** That of Workers is zero: see `Reader.withWorkers`. */
  readonly addresses: Addresses;
  /** The block that created the last contract. */
  readonly deployedIn: number;
}

export const periodAt = ({ genesis, periodSeconds }: Setup, time: number): number =>
  Math.max(0, Math.floor((time - genesis) / periodSeconds));

/** A handler for `catch`: gives `value` if a contract lacks the function that was read. */
export const ifMissing =
  <T>(value: T) =>
  (error: unknown): T => {
    if (error instanceof ChainError && (error.reason === 'Reverted' || /malformed result/.test(error.message)))
      return value;
    throw error;
  };

/** Symbol and decimals are optional in ERC-20. Without decimals, amounts are shown in the smallest unit. */
export async function readToken(reader: Reader): Promise<ChainView['token']> {
  const [symbol, decimals] = await Promise.all([
    reader.read('token', 'symbol', [], z.string()).catch(ifMissing('')),
    reader.read('token', 'decimals', [], number.pipe(z.number().max(255))).catch(ifMissing(0)),
  ]);
  return {
    address: reader.addresses.token,
    symbol: symbol.replace(/[^\w.$+-]/g, '').slice(0, 16) || 'tokens',
    decimals,
  };
}

/** Checks the chain id, and that the four contracts name each other. */
export async function readSetup(rpc: Rpc, given: Deployment): Promise<Setup> {
  const wrong = (what: string) =>
    new ChainError('WrongContracts', `${what}; take the addresses from the file of \`murmur chain deploy\``);
  const { chainId } = given;
  const parsed = z
    .record(z.enum(['stakes', 'jobs', 'storage', 'governance']), addressSchema)
    .safeParse(given.contracts);
  if (!parsed.success) throw wrong('the address of a contract is malformed');
  const contracts = parsed.data;
  const [, block] = await Promise.all([checkChainId(rpc, chainId), blockAt(rpc, 'latest')]);
  await Promise.all(
    Object.entries(contracts).map(async ([name, address]) => {
      if ((await rpc.ask('eth_getCode', [address, 'latest'], bytes)) === '0x')
        throw wrong(`chain ${chainId} has no contract at ${address}, the address of ${name}`);
    }),
  );
  const reader = new Reader(
    rpc,
    { ...contracts, rules: ZERO_ADDRESS, token: ZERO_ADDRESS, workers: ZERO_ADDRESS },
    block,
  );
  const read = async <T>(contract: Contract, name: string, schema: z.ZodType<T>): Promise<T> => {
    const value = await reader.read(contract, name, [], schema).catch(ifMissing(undefined));
    if (value === undefined) throw wrong(`the contract at ${reader.addresses[contract]} is not that of ${contract}`);
    return value;
  };
  const names = async (contract: Contract, other: Contract, address: string): Promise<void> => {
    if ((await read(contract, other, addressSchema)) !== address)
      throw wrong(`the contracts ${contract} and ${other} belong to different deployments`);
  };
  const positive = number.pipe(z.number().positive());
  const [rules, token, network, genesis, periodSeconds, unit, deployedIn, version] = await Promise.all([
    read('stakes', 'rules', addressSchema),
    read('stakes', 'token', addressSchema),
    read('stakes', 'network', z.string().min(1).max(128)),
    read('stakes', 'genesis', number),
    read('stakes', 'periodSeconds', positive),
    read('stakes', 'unit', amount.positive()),
    read('storage', 'deployedIn', number),
    read('governance', 'version', z.string()),
    names('jobs', 'stakes', contracts.stakes),
    // Storage also has `stakes`, so this tells the two apart.
    read('jobs', 'jobCount', number),
    names('storage', 'jobs', contracts.jobs),
    names('governance', 'stakes', contracts.stakes),
    read('governance', 'timelock', addressSchema),
  ]);
  const contractsRelease = RELEASES.get(version);
  if (contractsRelease === undefined)
    throw new ChainError('WrongContracts', 'the contracts are of an unknown release; upgrade murmur');
  const addresses = { ...contracts, rules, token, workers: ZERO_ADDRESS };
  const [facts, hasFixedDeposits] = await Promise.all([
    readToken(new Reader(rpc, addresses, block)),
    contractsRelease !== '0.3.0' && read('stakes', 'hasFixedDeposits', z.boolean()),
    names('governance', 'rules', rules),
  ]);
  // On a chain whose contracts see other block numbers, deposits must still be withdrawn.
  const firstBlock = deployedIn > block.number ? 0 : deployedIn;
  const deployment = { chainId, contracts };
  return {
    deployment,
    addresses,
    deployedIn: firstBlock,
    network,
    contractsRelease,
    genesis,
    periodSeconds,
    unit,
    hasFixedDeposits,
    token: facts,
  };
}
