import { z } from 'zod';
import { type Addresses, type Contract, decodeEvent, decodeResult, encodeCall, eventTopic } from '../abi.ts';
import { lowerCase } from '../deployment.ts';
import { batched, chunksOf } from '../rpc/batches.ts';
import { type Block, bytes, type Filter, hexNumber, logsIn, topicOf } from '../rpc/blocks.ts';
import type { Rpc } from '../rpc/endpoint.ts';
import type { Address, Hex } from '../types.ts';

/** So many views stay far below the gas that endpoints allow for a call. */
const VIEWS_PER_CALL = 100;
const CALLS_AT_ONCE = 20;

/**
 * Reads the contracts at one block. Views of Stakes, Jobs, Storage and Workers that are asked for together are joined by the `multicall` that each of
 * them has, since endpoints count every request of a batch.
 */
export class Reader {
  readonly rpc: Rpc;
  readonly addresses: Addresses;
  readonly block: Block;
  readonly #joined: Partial<Record<Contract, (data: Hex) => Promise<Hex>>> = {};
  readonly #withWorkers = new Map<Address, Reader>();
  #isClosed = false;

  constructor(rpc: Rpc, addresses: Addresses, block: Block) {
    this.rpc = rpc;
    this.addresses = addresses;
    this.block = block;
    for (const contract of ['stakes', 'jobs', 'storage', 'workers'] as const)
      this.#joined[contract] = batched<Hex, Hex>(
        () => VIEWS_PER_CALL * CALLS_AT_ONCE,
        async (all) =>
          (await Promise.all(chunksOf(all, VIEWS_PER_CALL).map((some) => this.#join(contract, some)))).flat(),
      );
  }

  async read<T>(contract: Contract, name: string, args: readonly unknown[], schema: z.ZodType<T>): Promise<T> {
    const data = encodeCall(contract, name, args);
    return this.#decode(contract, name, await (this.#joined[contract]?.(data) ?? this.#call(contract, data)), schema);
  }

  /** A reader of the same block that knows the address of Workers. It is shared, so that its views are joined too. */
  withWorkers(contract: Address): Reader {
    const workers = lowerCase(contract);
    const reader = this.#withWorkers.get(workers) ?? new Reader(this.rpc, { ...this.addresses, workers }, this.block);
    this.#withWorkers.set(workers, reader);
    return reader;
  }

  /** Makes the reads fail that are still under way. */
  close(): void {
    this.#isClosed = true;
  }

  filter(contract: Contract, event: string, ...indexed: readonly (number | Hex)[]): Filter {
    return { address: [this.addresses[contract]], topics: [eventTopic(contract, event), ...indexed.map(topicOf)] };
  }

  /** The events of one block with this first argument. */
  async events<T>(contract: Contract, name: string, first: number | Hex, block: number, schema: z.ZodType<T>) {
    const logs = await logsIn(this.rpc, this.filter(contract, name, first), block);
    if (logs.length === 0) throw this.rpc.endpoint.lacksLog(name, block);
    return logs.flatMap((log): T[] => {
      const parsed = schema.safeParse(decodeEvent(contract, name, log));
      return parsed.success ? [parsed.data] : [];
    });
  }

  #call(contract: Contract, data: Hex): Promise<Hex> {
    return this.rpc.ask('eth_call', [{ to: this.addresses[contract], data }, hexNumber(this.block.number)], bytes);
  }

  async #join(contract: Contract, calls: readonly Hex[]): Promise<readonly Hex[]> {
    const answer = await this.#call(contract, encodeCall(contract, 'multicall', [calls]));
    return this.#decode(contract, 'multicall', answer, z.array(bytes).length(calls.length));
  }

  #decode<T>(contract: Contract, name: string, data: Hex, schema: z.ZodType<T>): T {
    if (this.#isClosed) throw new Error('the view was given up');
    try {
      // Offsets can overlap, so a large answer could decode to far more.
      if (data.length > 512 * 1024) throw new RangeError('too large');
      return schema.parse(decodeResult(contract, name, data));
    } catch {
      throw this.rpc.endpoint.badAnswer(`gave a malformed result for ${contract}.${name}`);
    }
  }
}
