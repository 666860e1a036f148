import type { Abi, AbiParameter } from 'viem';
import {
  decodeAbiParameters,
  decodeEventLog,
  encodeAbiParameters,
  toEventSelector,
  toFunctionSelector,
} from 'viem/utils';
import { governanceAbi } from './compiled/governance.ts';
import { jobsAbi } from './compiled/jobs.ts';
import { rulesAbi } from './compiled/rules.ts';
import { stakesAbi } from './compiled/stakes.ts';
import { storageAbi } from './compiled/storage.ts';
import { testtokenAbi } from './compiled/testtoken.ts';
import { workersAbi } from './compiled/workers.ts';
import type { Address, Hex, Spender } from './types.ts';

// The ABIs are used without their literal types, which are slow to check. Schemas give decoded values their types instead.

export type Contract = 'stakes' | 'jobs' | 'storage' | 'governance' | 'rules' | 'token' | 'workers';
export type Addresses = Readonly<Record<Contract, Address>>;

export const ABIS: Readonly<Record<Contract, Abi>> = {
  stakes: stakesAbi,
  jobs: jobsAbi,
  storage: storageAbi,
  governance: governanceAbi,
  rules: rulesAbi,
  token: testtokenAbi,
  workers: workersAbi,
};

const isAddress = (spender: Spender): spender is Address => spender.startsWith('0x');
export const addressOfSpender = (addresses: Addresses, spender: Spender): Address =>
  isAddress(spender) ? spender : addresses[spender];

/** The values of the contracts' enums, in their order. */
export const ORDERS = ['HighestPrice', 'Oldest', 'LargestBudget'] as const;
export const BASES = ['audits', 'gain'] as const;

export const encodeValues = (types: readonly AbiParameter[], values: readonly unknown[]): Hex =>
  encodeAbiParameters(types, values);
export const decodeValues = (types: readonly AbiParameter[], data: Hex): readonly unknown[] =>
  decodeAbiParameters(types, data);

interface Method {
  readonly selector: Hex;
  readonly inputs: readonly AbiParameter[];
  readonly outputs: readonly AbiParameter[];
}
const methods = new Map<string, Method>();

export function methodOf(contract: Contract, name: string): Method {
  const known = methods.get(`${contract}.${name}`);
  if (known !== undefined) return known;
  const item = ABIS[contract].find((it) => it.type === 'function' && it.name === name);
  if (item?.type !== 'function') throw new Error(`the contract ${contract} has no function ${name}`);
  const method = { selector: toFunctionSelector(item), inputs: item.inputs, outputs: item.outputs };
  methods.set(`${contract}.${name}`, method);
  return method;
}

export function encodeCall(contract: Contract, name: string, args: readonly unknown[]): Hex {
  const { selector, inputs } = methodOf(contract, name);
  return `${selector}${encodeValues(inputs, args).slice(2)}`;
}

/** A single result is returned as it is, and several as a list. */
export function decodeResult(contract: Contract, name: string, data: Hex): unknown {
  const values = decodeValues(methodOf(contract, name).outputs, data);
  return values.length === 1 ? values[0] : values;
}

function eventOf(contract: Contract, name: string) {
  const item = ABIS[contract].find((it) => it.type === 'event' && it.name === name);
  if (item?.type !== 'event') throw new Error(`the contract ${contract} has no event ${name}`);
  return item;
}

export const eventTopic = (contract: Contract, name: string): Hex => toEventSelector(eventOf(contract, name));

/** The arguments of an event by name; undefined if the log is not that event. */
export function decodeEvent(contract: Contract, name: string, log: { topics: readonly Hex[]; data: Hex }): unknown {
  const [first, ...rest] = log.topics;
  if (first === undefined) return undefined;
  const abi: Abi = [eventOf(contract, name)];
  try {
    return decodeEventLog({ abi, topics: [first, ...rest], data: log.data }).args;
  } catch {
    return undefined; // another event, or malformed
  }
}
