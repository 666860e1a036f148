// An RPC endpoint with faults, in front of an Anvil.
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';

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
