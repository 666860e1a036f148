import { X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { exposureOf } from '../../../../src/cli/network/single-exposure.ts';
import { privateCa } from '../../../private-ca.ts';
import { a } from '../../network/joint/owners.ts';
import { OwnerCluster } from './owner-cluster.ts';

const folder = mkdtempSync(join(tmpdir(), 'seat-proxy-'));
afterAll(() => rmSync(folder, { recursive: true }));
const { ca, key } = privateCa(folder, ['a.example']);
const PROXY = 'http://ward:swordfish@proxy.example:3128/';
const INIT = 'init ward --owner a';

const filesOf = ({ secret }: OwnerCluster): object =>
  Object.fromEntries(Object.entries(secret?.data ?? {}).map(([name, data]) => [name, atob(data)]));

it('puts the proxy and the CA into a Secret, and shows the password nowhere', async () => {
  await using cluster = await OwnerCluster.start(a, folder);
  writeFileSync(join(folder, 'both.pem'), key + ca);
  cluster.env = { https_proxy: PROXY, NO_PROXY: '.inside.example' };
  const { code, out, err } = await cluster.murmur(`${INIT} --ca-file both.pem`);
  expect(code, err).toBe(0);
  expect(filesOf(cluster)).toEqual({ HTTPS_PROXY: PROXY, NO_PROXY: '.inside.example', 'ca.crt': ca });
  expect(cluster.network?.spec.proxy).toEqual({ secretRef: { name: 'ward-proxy' } });
  expect(err).toContain('through the proxy http://proxy.example:3128 of HTTPS_PROXY');
  expect(out + err + JSON.stringify(cluster.network)).not.toContain('swordfish');
});

it('keeps what a later command does not name', async () => {
  await using cluster = await OwnerCluster.start(a, folder);
  writeFileSync(join(folder, 'ca.cer'), new X509Certificate(ca).raw);
  cluster.env = { HTTPS_PROXY: PROXY };
  await cluster.murmur(INIT);
  cluster.env = {};
  await cluster.murmur(INIT);
  await cluster.murmur(`${INIT} --ca-file ca.cer`);
  expect(filesOf(cluster)).toEqual({ HTTPS_PROXY: PROXY, 'ca.crt': ca });
  await cluster.murmur(`${INIT} --no-proxy`);
  expect(filesOf(cluster)).toEqual({ 'ca.crt': ca });
});

it('removes the Secret and the field with --no-proxy', async () => {
  await using cluster = await OwnerCluster.start(a, folder);
  cluster.env = { HTTPS_PROXY: PROXY };
  await cluster.murmur(INIT);
  expect((await cluster.murmur(`${INIT} --no-proxy`)).err).toContain('pods of your seats are replaced');
  expect([cluster.secret, cluster.network?.spec.proxy]).toEqual([undefined, undefined]);
});

it.each<[string, Partial<OwnerCluster>]>([
  ['it is not like http://', { env: { HTTPS_PROXY: 'socks5://ward:swordfish@proxy.example' } }],
  ['a proxy on this machine', { env: { HTTPS_PROXY: 'localhost:3128' } }],
  ['may not write Secret', { env: { HTTPS_PROXY: PROXY }, mayUseSecrets: false }],
  ['was not made by murmur', { env: { HTTPS_PROXY: PROXY }, secret: { metadata: {}, data: {} } }],
])('does not let the seats dial past the proxy without --no-proxy, and says that %s', async (words, state) => {
  await using cluster = Object.assign(await OwnerCluster.start(a, folder), state);
  const { code, err } = await cluster.murmur(INIT);
  expect([code === 0, cluster.network, filesOf(cluster)]).toEqual([false, undefined, {}]);
  expect(err).toContain(words);
  expect(err).toContain('add --no-proxy');
  expect(err).not.toContain('swordfish');
  expect((await cluster.murmur(`${INIT} --no-proxy`)).code).toBe(0);
});

it.each([
  ['tls.key', 'is not a file of certificates'],
  ['none.crt', 'cannot be read'],
])('refuses --ca-file %s before it creates anything', async (file, words) => {
  await using cluster = await OwnerCluster.start(a, folder);
  expect((await cluster.murmur(`${INIT} --ca-file ${file}`)).err).toContain(words);
  expect(cluster.network).toBeUndefined();
});

describe('the Service of a single seat', () => {
  const address = 'a.example:443';

  it.each([
    [{ address }, true, { type: 'NodePort', nodePort: 30443 }, 'to 127.0.0.1:30443'],
    [{ address }, false, { type: 'ClusterIP' }, 'to port 4003 of Service ward-0-seat'],
    [{ address, expose: 'NodePort' }, false, { type: 'NodePort', nodePort: 30443 }, 'to port 30443 of a node'],
    [{ address: 'a.example:8443', nodePort: 31000 }, true, { type: 'NodePort', nodePort: 31000 }, '127.0.0.1:31000'],
    [{ address: 'a.example:30401' }, true, { type: 'NodePort', nodePort: 30401 }, 'to the same port'],
  ] as const)('is chosen for %j, embedded: %s', (flags, isEmbedded, service, words) => {
    const { seat, note } = exposureOf('ward-0', flags, isEmbedded);
    expect([seat.service, note]).toEqual([service, expect.stringContaining(words)]);
  });

  it.each([
    [{ nodePort: 30443 }, false, 'needs an address'],
    [{ address, nodePort: 80 }, false, '30000 to 32767'],
    [{ address, expose: 'ClusterIP' }, true, 'has no Ingress'],
    [{ address, expose: 'LoadBalancer', nodePort: 30443 }, false, 'is not for --expose'],
    [{ expose: 'ClusterIP' }, false, 'address of your Ingress'],
  ] as const)('is refused for %j, embedded: %s', (flags, isEmbedded, words) => {
    expect(() => exposureOf('ward-0', flags, isEmbedded)).toThrow(words);
  });
});
