import { z } from 'zod';
import { ChainError } from '../errors.ts';
import { addressSchema, hashSchema } from '../schemas.ts';
import type { Address, Hex } from '../types.ts';
import type { Rpc } from './endpoint.ts';

export const quantity = z
  .string()
  .regex(/^0x[0-9a-fA-F]{1,64}$/)
  .transform((text) => BigInt(text));
export const count = quantity.transform(Number).pipe(z.number().int());
export const bytes = z.custom<Hex>(
  (it) => typeof it === 'string' && it.length % 2 === 0 && /^0x[0-9a-fA-F]*$/.test(it),
);

export const hexNumber = (value: number | bigint): Hex => `0x${value.toString(16)}`;
/** An indexed argument of an event. */
export const topicOf = (value: number | bigint | Hex): Hex => `0x${BigInt(value).toString(16).padStart(64, '0')}`;

export interface Block {
  readonly number: number;
  readonly hash: Hex;
  readonly time: number;
  readonly baseFee: bigint;
}

const blockSchema = z
  .object({ number: count, hash: hashSchema, timestamp: count, baseFeePerGas: quantity.nullish() })
  .transform(
    (it): Block => ({ number: it.number, hash: it.hash, time: it.timestamp, baseFee: it.baseFeePerGas ?? 0n }),
  );

type BlockName = 'latest' | 'finalized' | number;

export const findBlock = ({ ask }: Rpc, at: BlockName): Promise<Block | null> =>
  ask('eth_getBlockByNumber', [typeof at === 'number' ? hexNumber(at) : at, false], blockSchema.nullable());

export async function blockAt(rpc: Rpc, at: BlockName): Promise<Block> {
  const block = await findBlock(rpc, at);
  if (block !== null) return block;
  throw rpc.endpoint.behind(typeof at === 'number' ? `it lacks block ${at}` : `it has no ${at} block`);
}

/** The first block of a range that is not older than `time`, or `to + 1`. */
export async function firstBlockFrom(rpc: Rpc, time: number, from: number, to: number): Promise<number> {
  let [low, high] = [from, to + 1];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if ((await blockAt(rpc, middle)).time < time) low = middle + 1;
    else high = middle;
  }
  return low;
}

export async function checkChainId({ ask, endpoint }: Rpc, wanted: number): Promise<void> {
  const id = await ask('eth_chainId', [], count);
  if (id !== wanted)
    throw new ChainError('WrongChain', `${endpoint.host} is on chain ${id}; use an endpoint of chain ${wanted}`);
}

export const logSchema = z.object({
  address: addressSchema,
  topics: z.array(hashSchema).max(4),
  data: bytes,
  blockNumber: count,
  removed: z.boolean().nullish(),
});
export type Log = z.infer<typeof logSchema>;

export interface Filter {
  readonly address: readonly Address[];
  readonly topics: readonly Hex[];
}

/** The logs of a range of blocks, in one request. */
export async function logsIn({ ask }: Rpc, filter: Filter, from: number, to = from): Promise<Log[]> {
  const params = [{ ...filter, fromBlock: hexNumber(from), toBlock: hexNumber(to) }];
  return (await ask('eth_getLogs', params, z.array(logSchema))).filter(
    (log) =>
      log.removed !== true &&
      log.blockNumber >= from &&
      log.blockNumber <= to &&
      filter.address.includes(log.address) &&
      filter.topics.every((topic, at) => log.topics[at] === topic),
  );
}
