import Fastify, { type FastifyInstance } from 'fastify';
import type { Registry } from 'prom-client';
import { parseListenAddress } from '../api/index.ts';
import type { Health } from '../lib/kube/index.ts';

/** What the servers return. */
export interface HttpOptions {
  readonly registry: Registry;
  /** Updates the metrics. Called before each response. */
  readonly refresh: () => void;
  readonly healthz: () => Health;
  readonly readyz: () => Health;
}

/** Addresses to listen on: `host:port`, `:port` for every address (IPv4 and IPv6), or `0` to disable a server. */
export interface Addresses {
  readonly metrics: string;
  readonly health: string;
}

/** Running servers. */
export interface Http {
  /** `host:port` with the actual port; undefined for a disabled server. */
  readonly metrics: string | undefined;
  readonly health: string | undefined;
  close(): Promise<void>;
}

/**
 * Serves `/metrics` on one address, `/healthz` and `/readyz` on another.
 * @throws if it cannot listen on an address. Then neither server runs
 */
export async function serveHttp(options: HttpOptions, addresses: Addresses): Promise<Http> {
  const metrics = server();
  metrics.get('/metrics', async (_, reply) => {
    options.refresh();
    return reply.type(options.registry.contentType).send(await options.registry.metrics());
  });
  const health = server();
  for (const [path, check] of [
    ['/healthz', options.healthz],
    ['/readyz', options.readyz],
  ] as const) {
    health.get(path, async (_, reply) => {
      const { ok, problems } = check();
      return reply.code(ok ? 200 : 503).send(ok ? 'ok\n' : `${problems.join('\n')}\n`);
    });
  }
  const close = async (): Promise<void> => void (await Promise.all([metrics.close(), health.close()]));
  try {
    const [metricsAt, healthAt] = [await listen(metrics, addresses.metrics), await listen(health, addresses.health)];
    return { metrics: metricsAt, health: healthAt, close };
  } catch (error) {
    await close();
    throw error;
  }
}

const server = (): FastifyInstance =>
  Fastify({ logger: false, bodyLimit: 1024, requestTimeout: 10_000, forceCloseConnections: true });

async function listen(on: FastifyInstance, address: string): Promise<string | undefined> {
  if (address === '0') return undefined;
  const parsed = parseListenAddress(address);
  if (parsed === undefined) {
    throw new TypeError(`"${address}" is not a valid address: write host:port, :port, or 0 to disable the server`);
  }
  const url = await on.listen({ ...parsed });
  return url.replace('http://', '');
}
