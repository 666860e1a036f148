// In 0.3.0, a proposal can give an account powers that outlast its majority. Only logs say who got one.
import { keccak256, stringToHex, toEventSelector, toFunctionSelector } from 'viem/utils';
import { ZERO_HASH } from '../keys.ts';
import { blockAt, type Filter, quantity, topicOf } from '../rpc/blocks.ts';
import { searchLogs } from '../rpc/log-search.ts';
import { addressSchema } from '../schemas.ts';
import type { Address, Hex, TimelockControl, TimelockRole } from '../types.ts';
import { Reader } from './reader.ts';
import * as record from './records.ts';
import type { Setup } from './setup.ts';

const ROLES = ['admin', 'proposer', 'executor', 'canceller'] as const;
const MAX_LOG_REQUESTS = 200;
const MAX_ACCOUNTS = 100;

/** The accounts in the second argument of these events. */
async function findAccounts({ rpc, block }: Reader, from: number, filter: Filter) {
  const found = new Set<Address>();
  const hasEnded = await searchLogs(rpc, filter, { from, to: block.number, maxRequests: MAX_LOG_REQUESTS }, (logs) => {
    for (const { topics } of logs) if (topics[2] !== undefined) found.add(`0x${topics[2].slice(-40)}`);
    return found.size > MAX_ACCOUNTS;
  });
  return { accounts: [...found].slice(0, MAX_ACCOUNTS).sort(), isComplete: hasEnded && found.size <= MAX_ACCOUNTS };
}

async function rolesOf({ rpc }: Reader, timelock: Address, account: Address): Promise<TimelockRole[]> {
  const has = await Promise.all(
    ROLES.map((role) => {
      const id = role === 'admin' ? ZERO_HASH : keccak256(stringToHex(`${role.toUpperCase()}_ROLE`));
      const data: Hex = `${toFunctionSelector('hasRole(bytes32,address)')}${id.slice(2)}${topicOf(account).slice(2)}`;
      return rpc.ask('eth_call', [{ to: timelock, data }, 'latest'], quantity);
    }),
  );
  return ROLES.filter((_, at) => has[at] !== 0n);
}

export async function readTimelockControl(reader: Reader, setup: Setup): Promise<TimelockControl> {
  if (setup.contractsRelease !== '0.3.0') return { strangers: [], lostRoles: [], isComplete: true };
  const { rpc, addresses } = reader;
  const timelock = await reader.read('rules', 'timelock', [], addressSchema);
  const grants = { address: [timelock], topics: [toEventSelector('RoleGranted(bytes32,address,address)')] };
  const [granted, approved, ofTimelock, ofGovernance] = await Promise.all([
    findAccounts(reader, setup.deployedIn, grants),
    findAccounts(reader, setup.deployedIn, reader.filter('token', 'Approval', timelock)),
    rolesOf(reader, timelock, timelock),
    rolesOf(reader, timelock, addresses.governance),
  ]);
  // After a long search, the endpoint may have dropped the state of its block.
  const latest = new Reader(rpc, addresses, await blockAt(rpc, 'latest'));
  const strangers = await Promise.all([
    ...granted.accounts
      .filter((account) => account !== timelock && account !== addresses.governance)
      .map(async (account) => (await rolesOf(latest, timelock, account)).map((power) => ({ account, power }))),
    ...approved.accounts.map(async (account) => {
      const allowance = await latest.read('token', 'allowance', [timelock, account], record.amount);
      return allowance > 0n ? [{ account, power: 'spender' as const }] : [];
    }),
  ]);
  return {
    strangers: strangers.flat(),
    lostRoles: ROLES.filter((role) => !(role === 'admin' ? ofTimelock : ofGovernance).includes(role)),
    isComplete: granted.isComplete && approved.isComplete,
  };
}
