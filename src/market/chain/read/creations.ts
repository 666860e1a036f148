// Finds the transactions that created the contracts. Nodes drop old ones from their index of hashes, but keep them in their blocks.
import { getContractAddress } from 'viem/utils';
import { z } from 'zod';
import { bytes, count, hexNumber } from '../rpc/blocks.ts';
import { ifRefused } from '../rpc/endpoint.ts';
import { searchLogs } from '../rpc/log-search.ts';
import { addressSchema, hashSchema } from '../schemas.ts';
import type { Address, Deployment, Hex } from '../types.ts';
import type { Reader } from './reader.ts';
import * as record from './records.ts';

const MAX_LOG_REQUESTS = 5000;

type Deployed = keyof Deployment['contracts'] | 'workers';

const transactionSchema = z
  .object({
    from: addressSchema,
    to: addressSchema.nullish(),
    nonce: count,
    input: bytes,
    blockNumber: count.nullish(),
  })
  .nullable();

export const createdBy = (from: Address, nonce: number): Address =>
  addressSchema.parse(getContractAddress({ from, nonce: BigInt(nonce) }));

/** Governance does not record its block. It was created shortly before Stakes, and its timelock wrote logs then. */
async function blockOf(reader: Reader, contract: Deployed): Promise<number> {
  if (contract !== 'governance') return reader.read(contract, 'deployedIn', [], record.number);
  const [to, timelock] = await Promise.all([
    blockOf(reader, 'stakes'),
    reader.read('governance', 'timelock', [], addressSchema),
  ]);
  // The first request is narrow, since a node searches old blocks one by one.
  for (const from of [Math.max(0, to - 999), 0]) {
    let block: number | undefined;
    const blocks = { from, to, maxRequests: MAX_LOG_REQUESTS };
    await searchLogs(reader.rpc, { address: [timelock], topics: [] }, blocks, ([first]) => {
      block = first?.blockNumber;
      return block !== undefined;
    });
    if (block !== undefined) return block;
  }
  throw reader.rpc.endpoint.badAnswer('gives neither the transaction that created governance nor its logs');
}

async function findInBlock({ rpc }: Reader, number: number, hash: Hex): Promise<z.infer<typeof transactionSchema>> {
  const schema = z.object({ transactions: z.array(hashSchema) }).nullable();
  const block = await rpc.ask('eth_getBlockByNumber', [hexNumber(number), false], schema);
  if (block === null) throw rpc.endpoint.badAnswer(`lacks block ${number}, and must keep old blocks`);
  const at = block.transactions.indexOf(hash);
  if (at < 0) return null;
  return rpc.ask('eth_getTransactionByBlockNumberAndIndex', [hexNumber(number), hexNumber(at)], transactionSchema);
}

/**
 * The input of a transaction, if it created the contract. No receipt is needed: the address has code, and only one mined transaction has
 * the sender and nonce from which that address follows.
 */
export async function creationInput(reader: Reader, contract: Deployed, hash: Hex): Promise<Hex | undefined> {
  const sent =
    (await reader.rpc.ask('eth_getTransactionByHash', [hash], transactionSchema).catch(ifRefused(null))) ??
    (await findInBlock(reader, await blockOf(reader, contract), hash));
  if (sent === null || sent.to != null || sent.blockNumber == null) return undefined;
  return createdBy(sent.from, sent.nonce) === reader.addresses[contract] ? sent.input : undefined;
}
