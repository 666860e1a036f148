// The fees of jobs are credited to the timelock in Jobs. A proposal that spends them has them paid out first.
import { z } from 'zod';
import { decodeValues, encodeCall, methodOf } from '../abi.ts';
import { addressSchema } from '../schemas.ts';
import type { Proposal, RuleChange } from '../types.ts';
import type { Reader } from './reader.ts';
import * as record from './records.ts';

export type ProposedCall = Proposal['otherCalls'][number];
export type Spending = Extract<RuleChange, { rule: 'spend' }>;

const readTimelock = (reader: Reader) => reader.read('governance', 'timelock', [], addressSchema);

export async function readUnspent(reader: Reader): Promise<bigint> {
  const timelock = await readTimelock(reader);
  const [owed, held] = await Promise.all([
    reader.read('jobs', 'owed', [timelock], record.amount),
    reader.read('token', 'balanceOf', [timelock], record.amount),
  ]);
  return owed + held;
}

/** The call that pays the fees out to the timelock. Anybody could make it, so voters need not see it. */
export const payOutFees = async (reader: Reader): Promise<ProposedCall> => ({
  target: reader.addresses.jobs,
  value: 0n,
  data: encodeCall('jobs', 'payOut', [await readTimelock(reader)]),
});

export const transferCall = ({ addresses }: Reader, { to, amount }: Spending): ProposedCall => ({
  target: addresses.token,
  value: 0n,
  data: encodeCall('token', 'transfer', [to, amount]),
});

export const isSameCall = (a: ProposedCall, b: ProposedCall): boolean =>
  a.target === b.target && a.value === b.value && a.data === b.data;

/** Undefined for any other call. */
export function decodeSpending(reader: Reader, call: ProposedCall): Spending | undefined {
  try {
    const values = decodeValues(methodOf('token', 'transfer').inputs, `0x${call.data.slice(10)}`);
    const [to, amount] = z.tuple([addressSchema, z.bigint()]).parse(values);
    const spending = { rule: 'spend', to, amount } as const;
    return isSameCall(transferCall(reader, spending), call) ? spending : undefined;
  } catch {
    return undefined; // other arguments
  }
}
