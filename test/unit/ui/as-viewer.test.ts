import type { RequestOptions } from 'node:https';
import { expect, it } from 'vitest';
import type { ClusterConfig, TransportRequest } from '../../../src/lib/kube/index.ts';
import { asViewer, withoutCredentials } from '../../../src/ui/as-viewer.ts';

it('of the credentials of this process, viewers get only what proves the identity of the server', async () => {
  const operator: ClusterConfig = {
    getCurrentCluster: () => ({ server: 'https://api' }),
    getCurrentContext: () => 'in-cluster',
    applyToHTTPSOptions: async (options) => {
      const own = { headers: { Authorization: 'Bearer operator' }, cert: 'own', key: 'own', auth: 'own:own' };
      Object.assign(options, own, { ca: 'ca', servername: 'api' });
    },
  };
  const options: RequestOptions = {};
  await withoutCredentials(operator).applyToHTTPSOptions(options);
  expect(JSON.parse(JSON.stringify(options))).toEqual({ ca: 'ca', servername: 'api' });
});

it('each request is sent with the token of the viewer', async () => {
  const sent: TransportRequest[] = [];
  const transport = asViewer(
    {
      host: 'api',
      request: async (request) => {
        sent.push(request);
        return { status: 200, retryAfter: undefined, body: (async function* () {})() };
      },
      refreshCredentials: () => undefined,
      close: async () => undefined,
    },
    'mine',
  );
  const { signal } = new AbortController();
  await transport.request({ method: 'GET', path: '/', headers: { accept: 'x' }, signal, streaming: false });
  expect(sent[0]?.headers).toEqual({ accept: 'x', authorization: 'Bearer mine' });
});
