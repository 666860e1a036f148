/** Connections to the API server with the token of a viewer, and with no rights of the process that serves the page. */
import type { RequestOptions } from 'node:https';
import { ForwardFallback } from '../client/pod/forward-fallback.ts';
import { Tunnels } from '../client/pod/tunnels.ts';
import type { Clock } from '../lib/base/index.ts';
import type { ClusterConfig, Transport } from '../lib/kube/index.ts';

/** The same cluster without credentials: only its address, and how to know that it is the right server. */
export const withoutCredentials = (config: ClusterConfig): ClusterConfig => ({
  getCurrentCluster: () => config.getCurrentCluster(),
  getCurrentContext: () => config.getCurrentContext(),
  async applyToHTTPSOptions(options) {
    const own: RequestOptions = {};
    await config.applyToHTTPSOptions(own);
    const { ca, servername, rejectUnauthorized } = own;
    Object.assign(options, { ca, servername, rejectUnauthorized });
  },
});

/** Sends each request with this token. @param transport without credentials, shared by all viewers */
export const asViewer = (transport: Transport, token: string): Transport => ({
  host: transport.host,
  request: (request) =>
    transport.request({ ...request, headers: { ...request.headers, authorization: `Bearer ${token}` } }),
  refreshCredentials: () => undefined,
  close: async () => undefined,
});

export interface ValidatorAccess {
  /** Both without credentials. */
  readonly cluster: ClusterConfig;
  readonly transport: Transport;
  readonly clock: Clock;
}

/** The same for requests to the validators of a namespace, with port forwards that end with the signal. */
export function toValidators(
  { cluster, transport, clock }: ValidatorAccess,
  token: string,
  namespace: string,
  signal: AbortSignal,
): Transport {
  const withToken: ClusterConfig = {
    ...cluster,
    async applyToHTTPSOptions(options) {
      await cluster.applyToHTTPSOptions(options);
      options.headers = { authorization: `Bearer ${token}` };
    },
  };
  const tunnels = new Tunnels(withToken, namespace);
  const viewer = asViewer(transport, token);
  // It may serve only one request, which should not wait for a pod proxy that is blocked.
  const both = new ForwardFallback({ transport: viewer, tunnels, namespace, clock, preferred: 'forward' });
  signal.addEventListener('abort', () => void Promise.allSettled([tunnels.close(), both.close()]), { once: true });
  return both;
}
