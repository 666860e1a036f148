// An RPC endpoint with faults, in front of an Anvil.
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { type Clock, systemClock } from '../../../../src/lib/base/index.ts';
import type { Anvil } from './anvil.ts';

export interface Request {
  readonly id: number;
  readonly method: string;
  readonly params: unknown[];
}
export type Answer = { result?: unknown; error?: { code: number; message: string; data?: unknown } };

export interface Faults {
  /** Returns true if it has dealt with the HTTP request. */
  http?(response: ServerResponse, requests: readonly Request[]): boolean;
  /** Answers one request. `forward` asks Anvil. */
  rpc?(request: Request, forward: (params?: unknown[]) => Promise<Answer>): Answer | Promise<Answer>;
}

export type FaultyEndpoint = Awaited<ReturnType<typeof startProxy>>;

export async function startProxy(target: string) {
  const post = async (request: Request): Promise<Answer> => {
    const headers = { 'content-type': 'application/json' };
    return (await fetch(target, { method: 'POST', headers, body: JSON.stringify(request) })).json() as Answer;
  };
  const server = createServer((incoming, response) => {
    const answer = async () => {
      const body = (await json(incoming)) as Request | Request[];
      const requests = [body].flat();
      const { faults } = proxy;
      proxy.posts += 1;
      proxy.requests.push(...requests);
      if (faults.http?.(response, requests)) return;
      const answers = await Promise.all(
        requests.map(async (request) => {
          const forward = (params = request.params) => post({ ...request, params });
          return { jsonrpc: '2.0', id: request.id, ...(await (faults.rpc?.(request, forward) ?? forward())) };
        }),
      );
      // The order of the answers to a batch is free.
      response.end(JSON.stringify(Array.isArray(body) ? answers.reverse() : answers[0]));
    };
    answer().catch(() => response.destroy());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const proxy = {
    rpc: `http://127.0.0.1:${(server.address() as AddressInfo).port}/v3/the-api-key`,
    faults: {} as Faults,
    posts: 0,
    requests: [] as Request[],
    reset(faults: Faults = {}): void {
      Object.assign(proxy, { faults, posts: 0, requests: [] });
    },
    stop(): void {
      server.close().closeAllConnections();
    },
  };
  return proxy;
}

/** Faults for one method only. */
export const on = (method: string, rpc: NonNullable<Faults['rpc']>): Faults => ({
  rpc: (request, forward) => (request.method === method ? rpc(request, forward) : forward()),
});

/** Replaces a text in the results of a method. */
export const replacing = (method: string, from: string, to: string): Faults =>
  on(method, async (_, forward) => JSON.parse(JSON.stringify(await forward()).replaceAll(from, to)));

export const refusal = (message: string, code = -32_000): Answer => ({ error: { code, message } });

/** What a provider denies. Ages and ranges are in blocks. docs/market/providers.md has the sources. */
export interface Limits {
  readonly logRange: number;
  readonly stateAge: number;
  /** Older transactions are not found by their hash. */
  readonly transactionAge: number;
  /** Older logs are left out without an error. */
  readonly logAge: number;
  /** One of so many HTTP requests is answered with 429. */
  readonly throttled: number;
}

const STATE_METHODS = ['eth_call', 'eth_getBalance', 'eth_getCode', 'eth_getTransactionCount'];

/** A provider's free plan, on a node that is no archive. Its index of transactions is far shorter than a real one. */
export function provider(anvil: Pick<Anvil, 'request'>, limits: Partial<Limits> = {}): Required<Faults> {
  const { logRange = 10, stateAge = 128, transactionAge = 128, logAge = Infinity, throttled = 25 } = limits;
  const numberOf = async (block: unknown): Promise<number> =>
    Number(
      block === 'finalized'
        ? (await anvil.request<{ number: string }>('eth_getBlockByNumber', block, false)).number
        : block,
    );
  const isOlder = async (block: unknown, age: number): Promise<boolean> =>
    age < Infinity && Number(await anvil.request('eth_blockNumber')) - (await numberOf(block)) >= age;
  let posts = 0;
  return {
    http: (response) => ++posts % throttled === 0 && Boolean(response.writeHead(429).end()),
    async rpc({ method, params }, forward) {
      if (STATE_METHODS.includes(method) && (await isOlder(params[1], stateAge))) return refusal('missing trie node');
      if (method === 'eth_getLogs') {
        const { fromBlock, toBlock } = params[0] as Record<string, string>;
        if (Number(toBlock) - Number(fromBlock) >= logRange) return refusal(`at most ${logRange} blocks`, -32_600);
        if (await isOlder(toBlock, logAge)) return { result: [] };
      }
      const answer = await forward();
      if (!['eth_getTransactionByHash', 'eth_getTransactionReceipt'].includes(method)) return answer;
      const block = (answer.result as { blockNumber: string | null } | null)?.blockNumber;
      return block != null && (await isOlder(block, transactionAge)) ? { result: null } : answer;
    },
  };
}

/** The waits after a rate limit pass at once, and so do those between polls. Time limits do not. */
export const hastyClock: Clock = {
  ...systemClock,
  after: (ms, run) => systemClock.after(ms <= 5000 ? 0 : 10 * ms, run),
};
