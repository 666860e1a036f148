/** Deploys the recorded code of the first contracts, in the order and with the arguments of release 0.3.0. */
import { createPublicClient, createWalletClient, encodeDeployData, getContractAddress, http, parseAbi } from 'viem';
import { privateKeyToAccount } from 'viem/accounts';
import {
  type Address,
  type DeploymentFile,
  type deployContracts,
  type Hex,
  toHex,
} from '../../../../src/market/chain/index.ts';
import { readArchived } from '../../releases/archives.ts';

const ARGUMENTS = {
  governance: 'address, uint32, uint16, (uint128 job, uint128 holding, uint128 challenge)',
  stakes: 'address, address, string, uint80, (address key, uint40 limit)[]',
  jobs: 'address',
  storage: 'address',
};

export const deployFirstContracts: typeof deployContracts = async (options): Promise<DeploymentFile> => {
  const { token, network, unit, periodSeconds, fee, bonds, founders } = options;
  const [account, transport] = [privateKeyToAccount(toHex(options.account)), http(options.rpc)];
  const client = createPublicClient({ transport, pollingInterval: 100 });
  const wallet = createWalletClient({ account, transport });
  const first = await client.getTransactionCount(account);
  const addressOf = (at: number) =>
    getContractAddress({ from: account.address, nonce: BigInt(first + at) }).toLowerCase() as Address;
  const [governance, stakes, jobs, storage] = [addressOf(0), addressOf(1), addressOf(2), addressOf(3)];
  const transactions: Hex[] = [];
  const create = async (contract: keyof typeof ARGUMENTS, ...args: readonly unknown[]): Promise<void> => {
    const abi = parseAbi([`constructor(${ARGUMENTS[contract]})`] as string[]);
    const data = encodeDeployData({ abi, args, bytecode: toHex(readArchived('contracts-0.3.0', `${contract}.bin`)) });
    const hash = await wallet.sendTransaction({ data, chain: null });
    await client.waitForTransactionReceipt({ hash });
    transactions.push(hash);
  };

  await create('governance', stakes, periodSeconds, fee, bonds);
  const abi = parseAbi(['function rules() view returns (address)']);
  const rules = await client.readContract({ address: governance, abi, functionName: 'rules' });
  await create('stakes', token, rules, network, unit, founders);
  await create('jobs', stakes);
  await create('storage', jobs);
  const chainId = await client.getChainId();
  return { v: 1, chainId, contracts: { stakes, jobs, storage, governance }, network, endpoints: [], transactions };
};
