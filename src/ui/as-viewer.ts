/** Connections to the API server with the token of a viewer, and with no rights of the process that serves the page. */
import type { RequestOptions } from 'node:https';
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
