/** What `up` and `doctor` do for a cluster that runs already. It has no validators, so nothing uses the proxy. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { Model } from '../../src/operator/kinds.ts';
import { Home } from './cluster.ts';

const UP = ['up', '--cluster', 'embedded', '--no-manifest'];
const MODEL = `
apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata: { name: digits }
spec:
  data: { source: { builtin: digits }, partition: own, minRows: 5 }`;

test('up restarts the cluster for another proxy, and doctor leads back to earlier releases', async () => {
  const home = await Home.make();
  onTestFinished(() => home.remove());
  await home.done(...UP);
  await home.apply(MODEL);
  const refused = await home.murmur('doctor', '--rollback', '0.5.0');
  expect([refused.code, refused.out]).toEqual([1, expect.stringContaining('Model digits has data.minRows')]);
  await home.client.patch(Model, { namespace: 'default', name: 'digits' }, { spec: { data: { minRows: null } } });
  expect((await home.done('doctor', '--rollback', '0.4.0')).out).toContain('No object in namespace default');

  const proxy = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  onTestFinished(() => void proxy.close());
  await once(proxy, 'listening');
  const proxied = new Home(home.folder, undefined, {
    HTTPS_PROXY: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`,
  });
  const { err } = await proxied.done(...UP);
  onTestFinished(() => proxied.client.close());
  expect(err).toContain('restarted with the proxies of this shell');
  expect(await proxied.find(Model, 'digits')).toBeDefined();
  expect((await proxied.done(...UP)).err).toContain('Everything was already up to date');
}, 300_000);
