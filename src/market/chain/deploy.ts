import { ABIS, encodeValues } from './abi.ts';
import type { AccountOptions, ChainFacts, DeployOptions, DeployWorkersOptions } from './chain.ts';
import { governanceBytecode } from './compiled/governance.ts';
import { jobsBytecode } from './compiled/jobs.ts';
import { stakesBytecode } from './compiled/stakes.ts';
import { storageBytecode } from './compiled/storage.ts';
import { testtokenBytecode } from './compiled/testtoken.ts';
import { workersBytecode } from './compiled/workers.ts';
import { ChainError } from './errors.ts';
import { addressOfAccount } from './keys.ts';
import { probeChain } from './probe.ts';
import { createdBy } from './read/creations.ts';
import { Reader } from './read/reader.ts';
import { amount } from './read/records.ts';
import { ifMissing, readToken } from './read/setup.ts';
import { blockAt, count, quantity } from './rpc/blocks.ts';
import { Endpoint, type Rpc } from './rpc/endpoint.ts';
import { addressSchema, hashSchema } from './schemas.ts';
import {
  broadcast,
  DEFAULT_CEILING,
  estimate,
  findReceipt,
  type Mined,
  noGas,
  readFees,
  sign,
  withMargin,
} from './send/transactions.ts';
import { waitFor } from './send/wait-for.ts';
import type { Address, DeploymentFile, Hex, WorkersDeployment } from './types.ts';

/** An upper estimate for the first four contracts, for Workers, and for each founder. */
const DEPLOYMENT_GAS = 20_000_000n;
const WORKERS_GAS = 3_500_000n;
const FOUNDER_GAS = 30_000n;

export const BYTECODES = {
  governance: governanceBytecode,
  stakes: stakesBytecode,
  jobs: jobsBytecode,
  storage: storageBytecode,
  workers: workersBytecode,
  token: testtokenBytecode,
} as const;

/** Creates contracts with consecutive nonces, so that their addresses are known before. */
async function creator(options: AccountOptions & Pick<DeployOptions, 'record'>) {
  const rpc = new Endpoint(options).open();
  const from = addressOfAccount(options.account);
  const [chainId, first] = await Promise.all([
    rpc.ask('eth_chainId', [], count),
    options.record?.progress?.nonce ?? rpc.ask('eth_getTransactionCount', [from, 'pending'], count),
  ]);
  const transactions: Hex[] = [];
  const hashes = [...(options.record?.progress?.hashes ?? [])];
  const send = async (what: string, contract: keyof typeof BYTECODES, args: readonly unknown[]): Promise<Mined> => {
    const inputs = ABIS[contract].find((it) => it.type === 'constructor')?.inputs ?? [];
    const data: Hex = `${BYTECODES[contract]}${encodeValues(inputs, args).slice(2)}`;
    const [gas, fees, balance] = await Promise.all([
      estimate(rpc, what, from, { data }).then(withMargin),
      blockAt(rpc, 'latest').then((block) => readFees(rpc, block, DEFAULT_CEILING)),
      rpc.ask('eth_getBalance', [from, 'latest'], quantity),
    ]);
    if (balance < gas * fees.maxFee) throw noGas(from, balance, gas * fees.maxFee);
    const nonce = first + transactions.length;
    const signed = sign(options.account, { chainId, nonce, gas, data, ...fees });
    const earlier = hashes[transactions.length] ?? [];
    const all = [...new Set([...earlier, signed.hash])];
    hashes[transactions.length] = all;
    await options.record?.save({ nonce: first, hashes });
    const refusal = await broadcast(rpc, signed);
    // An earlier transaction may still be in the pool, with a fee that this one does not beat.
    if (refusal !== undefined && !(earlier.length > 0 && /underpriced/i.test(refusal.text))) throw refusal;
    return waitFor(rpc.endpoint, options.signal, { what, sent: () => signed.hash, poll: () => findReceipt(rpc, all) });
  };
  /** The receipt of an earlier run, if its transaction was mined. */
  const findEarlier = async (what: string, nonce: number): Promise<Mined | undefined> => {
    if (options.record?.progress === undefined) return undefined;
    if ((await rpc.ask('eth_getTransactionCount', [from, 'latest'], count)) <= nonce) return undefined;
    const mined = await findReceipt(rpc, hashes[transactions.length] ?? []);
    if (mined !== undefined) return mined;
    throw new ChainError('Reverted', `another transaction took the nonce of ${what}; start again`, 'NonceTaken');
  };
  const create = async (contract: keyof typeof BYTECODES, ...args: readonly unknown[]): Promise<Address> => {
    const [what, nonce] = [`the creation of ${contract}`, first + transactions.length];
    const { status, hash } = (await findEarlier(what, nonce)) ?? (await send(what, contract, args));
    if (status !== 1) throw new ChainError('Reverted', `${what} failed in the transaction ${hash}`);
    transactions.push(hash);
    return createdBy(from, nonce);
  };
  const createWorkers = async (stakes: Address): Promise<WorkersDeployment> => ({
    contract: await create('workers', stakes),
    transaction: hashSchema.parse(transactions.at(-1)),
  });
  return { rpc, from, chainId, first, transactions, create, createWorkers };
}

/** A reader of a single contract. */
async function readerOf(rpc: Rpc, address: Address): Promise<Reader> {
  const all = { stakes: address, jobs: address, storage: address, governance: address, rules: address, token: address };
  return new Reader(rpc, { ...all, workers: address }, await blockAt(rpc, 'latest'));
}

async function factsOf(rpc: Rpc, from: Address, address: Address, founders: number): Promise<ChainFacts> {
  const reader = await readerOf(rpc, addressSchema.parse(address));
  const [chainId, token, held, balance, { tip }] = await Promise.all([
    rpc.ask('eth_chainId', [], count),
    readToken(reader),
    reader.read('token', 'balanceOf', [from], amount).catch(ifMissing(undefined)),
    rpc.ask('eth_getBalance', [from, 'latest'], quantity),
    readFees(rpc, reader.block, DEFAULT_CEILING),
  ]);
  if (held === undefined)
    throw new ChainError('WrongContracts', `chain ${chainId} has no ERC-20 token at ${address}; check the address`);
  const gas = DEPLOYMENT_GAS + WORKERS_GAS + FOUNDER_GAS * BigInt(founders);
  const price = reader.block.baseFee + tip;
  return { chainId, token, balance, deploymentFee: gas * price, workersFee: WORKERS_GAS * price };
}

export const inspectChain = (options: AccountOptions & { token: Address }): Promise<ChainFacts> =>
  factsOf(new Endpoint(options).open(), addressOfAccount(options.account), options.token, 0);

/** What the constructors would refuse. Stakes is created second, when gas was already spent. */
function problemOf({ network, unit, periodSeconds, fee, founders, bonds }: DeployOptions): string | undefined {
  const isIn = (value: number, least: number, most: number) =>
    Number.isInteger(value) && value >= least && value <= most;
  if (!isIn(Buffer.byteLength(network), 32, 128)) return 'the name of the network must have 32 to 128 bytes';
  if (unit <= 0n || unit >= 2n ** 80n) return 'the unit must be above 0, and below 2^80 of the smallest unit';
  if (!isIn(periodSeconds, 1, 30 * 86_400)) return 'a period must be whole seconds, from 1 s to 30 days';
  if (!isIn(fee, 0, 1000)) return 'the fee must be 0 to 10 %, in whole basis points';
  if (Object.values(bonds).some((bond) => bond < 0n || bond >= 2n ** 128n)) return 'a bond is too large, or negative';
  if (founders.length === 0) return 'there must be a founder';
  if (new Set(founders.map(({ key }) => key.toLowerCase())).size < founders.length) return 'a founder is listed twice';
  if (!founders.every(({ limit }) => isIn(limit, 1, 2 ** 40 - 1))) return 'each limit must be from 1 to 2^40 - 1';
  return undefined;
}

export async function deployContracts(options: DeployOptions): Promise<DeploymentFile> {
  const { token, network, unit, periodSeconds, fee, bonds, founders } = options;
  const problem = problemOf(options);
  if (problem !== undefined)
    throw new ChainError('Reverted', `the contracts cannot be deployed: ${problem}`, 'BadSetup');
  const { rpc, from, chainId, first, transactions, create, createWorkers } = await creator(options);
  const { balance, deploymentFee, ...facts } = await factsOf(rpc, from, token, founders.length);
  await probeChain(rpc, { periodSeconds, token: facts.token });
  if (options.record?.progress === undefined && balance < deploymentFee) throw noGas(from, balance, deploymentFee);
  const governance = await create('governance', createdBy(from, first + 1), periodSeconds, fee, bonds);
  const rules = await (await readerOf(rpc, governance)).read('governance', 'rules', [], addressSchema);
  const stakes = await create('stakes', token, rules, network, unit, founders, options.hasFixedDeposits ?? false);
  const jobs = await create('jobs', stakes);
  const storage = await create('storage', jobs);
  const market = { chainId, contracts: { stakes, jobs, storage, governance }, network, endpoints: [] };
  return { v: 1, ...market, transactions: [...transactions], workers: await createWorkers(stakes) };
}

export const deployWorkers = async (options: DeployWorkersOptions): Promise<WorkersDeployment> =>
  (await creator(options)).createWorkers(options.stakes);

export const deployTestToken = async (options: AccountOptions): Promise<Address> =>
  (await creator(options)).create('token');
