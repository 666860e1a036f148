import type { Reader } from '../read/reader.ts';
import { count, findBlock, hexNumber, quantity } from '../rpc/blocks.ts';
import { ifRefused } from '../rpc/endpoint.ts';
import type { Address } from '../types.ts';
import { type Fees, readFees } from './transactions.ts';

/** An account as the endpoint sees it. Each nonce is the first that is not used. */
export interface AccountState {
  readonly finalNonce: number;
  readonly minedNonce: number;
  /** Also counts the transactions in the endpoint's pool. */
  readonly poolNonce: number;
  readonly balance: bigint;
  readonly fees: Fees;
}

/** @param reader of the latest block */
export async function readAccount({ rpc, block }: Reader, address: Address, ceiling: bigint): Promise<AccountState> {
  const nonceAt = (tag: string) => rpc.ask('eth_getTransactionCount', [address, tag], count);
  const [final, minedNonce, poolNonce, balance, fees] = await Promise.all([
    findBlock(rpc, 'finalized').catch(ifRefused(null)),
    nonceAt(hexNumber(block.number)),
    nonceAt('pending'),
    rpc.ask('eth_getBalance', [address, hexNumber(block.number)], quantity),
    readFees(rpc, block, ceiling),
  ]);
  // Without the finalized state nothing counts as final. That is safe, and lets owners withdraw through any endpoint.
  const used = final === null ? 0 : await nonceAt(hexNumber(final.number)).catch(ifRefused(0));
  // Calls are tried at `block`. A transaction must stay in the journal until that block shows its effect.
  const finalNonce = Math.min(used, minedNonce);
  return { finalNonce, minedNonce, poolNonce: Math.max(poolNonce, minedNonce), balance, fees };
}
