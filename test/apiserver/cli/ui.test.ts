import { request } from 'undici';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { run } from '../../../src/cli/run.ts';
import { connect } from '../../../src/client/cluster/connection.ts';
import { loadKubeConfig } from '../../../src/client/cluster/find-kubeconfig.ts';
import { systemClock } from '../../../src/lib/base/index.ts';
import { startPage } from '../../../src/ui/index.ts';
import { fakeIo } from '../../unit/cli/fake-io.ts';
import { apiServer, type TestApi } from '../harness.ts';

let api: TestApi;
beforeAll(() => {
  api = apiServer();
});
afterAll(() => api.close());

it('`murmur ui` shows what is in the namespace, and what comes later, until it is stopped', async () => {
  const namespace = await api.namespace('ui');
  const io = fakeIo({ env: { KUBECONFIG: api.kubeconfig } });
  const ended = run(['ui', '-n', namespace], io);
  await expect.poll(() => io.written.out()).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/[\w-]{24}\/\n$/);
  const { body } = await request(new URL('live', io.written.out().trim()));
  let text = '';
  let isMade = false;
  for await (const part of body) {
    text += part;
    if (!isMade && text.includes('Nothing runs here yet.')) {
      isMade = true;
      const path = `/apis/murmuration.dev/v1alpha1/namespaces/${namespace}/validatornodes`;
      const node = { apiVersion: 'murmuration.dev/v1alpha1', kind: 'ValidatorNode', metadata: { name: 'lone' } };
      expect((await api.call('POST', path, { ...node, spec: {} })).code).toBe(201);
    }
    if (text.includes('"name":"lone"')) break;
  }
  expect(text).toContain('"name":"lone"');
  io.stop.abort();
  expect(await ended).toBe(0);
});

it('the page works in a cluster without the kind Network', async () => {
  const [namespace, stop] = [await api.namespace('ui'), new AbortController()];
  const config = await loadKubeConfig({ kubeconfig: api.kubeconfig }, { env: {}, folder: '/' });
  const { client, transport, close } = connect(config, namespace, stop.signal);
  const list = client.page.bind(client);
  const refused = Promise.withResolvers<void>();
  client.page = (kind, options) =>
    kind.kind === 'Network'
      ? list({ ...kind, plural: 'absent' }, options).finally(refused.resolve)
      : list(kind, options);
  const page = await startPage({
    ...{ client, transport, cluster: 'old', namespace, readCurves: async () => [] },
    ...{ clock: systemClock, random: Math.random, signal: stop.signal, port: 0 },
  });
  await refused.promise;
  let text = '';
  for await (const part of (await request(new URL('live', page.url))).body) {
    text += part;
    if (/"verdict"|"trouble"/.test(text)) break;
  }
  stop.abort();
  await page.close();
  await close();
  expect(text).toContain('Nothing runs here yet.');
  expect(text).not.toContain('"trouble"');
});
