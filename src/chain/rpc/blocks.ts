import { z } from 'zod';
import { ChainError } from '../errors.ts';
import { addressSchema, hashSchema } from '../schemas.ts';
import type { Address, Hex } from '../types.ts';
import { Refusal, type Rpc } from './endpoint.ts';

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

export async function blockAt({ ask, endpoint }: Rpc, at: 'latest' | 'finalized' | number): Promise<Block> {
  const tag = typeof at === 'number' ? hexNumber(at) : at;
  const block = await ask('eth_getBlockByNumber', [tag, false], blockSchema.nullable());
  if (block === null) throw endpoint.behind(typeof at === 'number' ? `it lacks block ${at}` : `it has no ${at} block`);
  return block;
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

/**
 * Reads logs from the last block backwards, in ranges that the endpoint accepts, until `take` returns true.
 * @returns false if that needs more than `maxRequests`
 */
export async function searchLogs(
  rpc: Rpc,
  filter: Filter,
  { from, to, maxRequests }: { from: number; to: number; maxRequests: number },
  take: (logs: readonly Log[]) => boolean | Promise<boolean>,
): Promise<boolean> {
  let span = rpc.endpoint.logSpan;
  for (let last = to, requests = 0; last >= from; ) {
    if (requests === maxRequests) {
      // The limit may have been a passing error, so the next search tries more.
      rpc.endpoint.logSpan *= 2;
      return false;
    }
    const first = Math.max(from, last - span + 1);
    let logs: Log[];
    try {
      logs = await logsIn(rpc, filter, first, last);
    } catch (error) {
      // Endpoints have no common code for their limits.
      const mayBeLimit = error instanceof Refusal || (error instanceof ChainError && error.reason === 'BadAnswer');
      if (!mayBeLimit || first === last) throw error;
      span = Math.ceil((last - first + 1) / 2);
      continue;
    }
    rpc.endpoint.logSpan = span;
    if (await take(logs)) return true;
    last = first - 1;
    requests += 1;
  }
  return true;
}
