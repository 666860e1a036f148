import { errorMessage } from '../../../lib/base/index.ts';
import { addressOfSpender } from '../abi.ts';
import { formatAmount } from '../amounts.ts';
import type { Call } from '../calls.ts';
import { ChainError } from '../errors.ts';
import type { Reader } from '../read/reader.ts';
import * as record from '../read/records.ts';
import { ifMissing, type Setup } from '../read/setup.ts';
import { Refusal } from '../rpc/endpoint.ts';
import type { Address, Spender } from '../types.ts';
import { isDone } from './is-done.ts';
import { type Request, requestOf } from './requests.ts';
import { mayBeToken } from './reverts.ts';
import { estimate } from './transactions.ts';

/** What a call would do at the latest block. */
export type Trial =
  | { readonly is: 'done' }
  | { readonly is: 'refused'; readonly error: ChainError }
  | { readonly is: 'unapproved'; readonly request: Request }
  /** `spendable` is what both balance and allowance cover. */
  | { readonly is: 'ready'; readonly request: Request; readonly gas: bigint; readonly spendable: bigint };

export interface TrialContext {
  readonly reader: Reader;
  readonly setup: Setup;
  readonly from: Address;
}

/** A token without allowances limits nothing. */
export const readAllowance = (reader: Reader, from: Address, contract: Spender): Promise<bigint> =>
  reader
    .read('token', 'allowance', [from, addressOfSpender(reader.addresses, contract)], record.amount)
    .catch(ifMissing(2n ** 256n - 1n));

async function tryRequest({ reader, setup, from }: TrialContext, what: string, request: Request): Promise<Trial> {
  const { spends } = request;
  if (spends === undefined)
    return { is: 'ready', request, gas: await estimate(reader.rpc, what, from, request), spendable: 0n };
  const [balance, allowance] = await Promise.all([
    reader.read('token', 'balanceOf', [from], record.amount),
    readAllowance(reader, from, spends.contract),
  ]);
  try {
    const gas = await estimate(reader.rpc, what, from, request);
    return { is: 'ready', request, gas, spendable: balance < allowance ? balance : allowance };
  } catch (error) {
    if (!(error instanceof ChainError && mayBeToken(error))) throw error;
    if (balance < spends.amount) {
      const [has, needs] = [balance, spends.amount].map((it) => formatAmount(it, setup.token.decimals));
      const message = `${what} needs ${needs} ${setup.token.symbol}, but the account ${from} has ${has}; send it more`;
      throw new ChainError('Reverted', message, 'ERC20InsufficientBalance');
    }
    if (allowance < spends.amount) return { is: 'unapproved', request };
    throw error;
  }
}

/**
 * Tries a call without sending it. It throws only if the endpoint fails, so that one bad call stops no other.
 * @param evenIfDone treats a call that would change nothing like any other
 */
export async function tryCall(context: TrialContext, call: Call, evenIfDone: boolean): Promise<Trial> {
  const { reader, setup, from } = context;
  try {
    if (!evenIfDone && (await isDone(reader, setup, from, call))) return { is: 'done' };
    return await tryRequest(context, call.do, await requestOf(reader, setup, from, call));
  } catch (error) {
    if (error instanceof ChainError) {
      if (!evenIfDone && /^(Governor)?Already/.test(error.contractError ?? '')) return { is: 'done' };
      const isEndpoint = ['Unreachable', 'RateLimited'].includes(error.reason) && !(error instanceof Refusal);
      if (isEndpoint) throw error;
      return { is: 'refused', error };
    }
    reader.rpc.throwIfAborted();
    const why = errorMessage(error).split('\n')[0]?.slice(0, 200);
    return { is: 'refused', error: new ChainError('Reverted', `${call.do} has a value that cannot be sent: ${why}`) };
  }
}
