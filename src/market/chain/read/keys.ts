import { z } from 'zod';
import { range } from '../rpc/batches.ts';
import { addressSchema } from '../schemas.ts';
import type { Address, ChainKey, ChainRules, ChainView, Snapshot } from '../types.ts';
import type { Reader } from './reader.ts';
import * as record from './records.ts';
import type { Setup } from './setup.ts';

const MAX_KEYS = 10_000;

/** All keys that ever had a deposit. The list only grows, so those in `known` are not read again. */
export async function readDepositors(reader: Reader, known: readonly Address[] = []): Promise<readonly Address[]> {
  const count = await reader.read('stakes', 'keyCount', [], record.number.pipe(z.number().max(MAX_KEYS)));
  const added = range(known.length, count - 1).map((at) => reader.read('stakes', 'keyAt', [at], addressSchema));
  return [...known.slice(0, count), ...(await Promise.all(added))];
}

export async function readKey(reader: Reader, { unit, hasFixedDeposits }: Setup, key: Address): Promise<ChainKey> {
  const [limit, { state, ...rest }, nextVerdictIn] = await Promise.all([
    reader.read('stakes', 'limitOf', [key], record.number),
    reader.read('stakes', 'depositOf', [key], record.deposit),
    reader.read('stakes', 'nextVerdictIn', [key], record.number),
  ]);
  if (state === 'None') return { key, limit };
  const units = state === 'Active' ? Number(rest.amount / unit) : 0;
  const weight = hasFixedDeposits ? Math.min(units, limit) : units;
  if (weight >= 2 ** 40) throw reader.rpc.endpoint.badAnswer(`gave an impossible weight for ${key}`);
  const laterPenalty = state === 'Slashed' ? await reader.read('stakes', 'laterPenalty', [key], record.amount) : 0n;
  return { key, limit, deposit: { ...rest, state, weight, laterPenalty, isJudged: nextVerdictIn > 0 } };
}

/** The time whose weights count for a period. */
export const snapshotTime = ({ genesis, periodSeconds }: Setup, period: number): number =>
  genesis + period * periodSeconds - 1;

export async function readSnapshot(
  reader: Reader,
  setup: Setup,
  period: number,
  keys: readonly Address[],
): Promise<Snapshot> {
  const time = snapshotTime(setup, period);
  const weigh = async (key: Address) => ({
    key,
    weight: await reader.read('stakes', 'weightAt', [key, time], record.number),
  });
  const [total, vacant, all] = await Promise.all([
    reader.read('stakes', 'totalWeightAt', [time], record.number),
    setup.hasFixedDeposits ? reader.read('stakes', 'vacantWeightAt', [time], record.number) : 0,
    Promise.all(keys.toSorted().map(weigh)),
  ]);
  if (all.reduce((sum, { weight }) => sum + weight, 0) !== total || 2 * vacant > total)
    throw reader.rpc.endpoint.badAnswer(`gave weights for period ${period} that do not add up`);
  return { period, weights: all.filter(({ weight }) => weight > 0), ...(vacant > 0 && { vacant }) };
}

export async function readRules(reader: Reader): Promise<ChainRules> {
  const [fee, penalties, bonds, order, release] = await Promise.all([
    reader.read('rules', 'fee', [], record.number),
    reader.read('rules', 'penalties', [], record.penalties),
    reader.read('rules', 'bonds', [], record.bonds),
    reader.read('rules', 'order', [], record.order),
    reader.read('rules', 'release', [], record.release),
  ]);
  return { fee, penalties, bonds, order, ...(release.version === '' ? {} : { release }) };
}

export async function readOwed(reader: Reader, accounts: readonly Address[]): Promise<ChainView['owed']> {
  const all = (['stakes', 'jobs', 'storage'] as const).flatMap((contract) =>
    accounts.map(async (account) => ({
      contract,
      account,
      amount: await reader.read(contract, 'owed', [account], record.amount),
    })),
  );
  return (await Promise.all(all)).filter(({ amount }) => amount > 0n);
}
