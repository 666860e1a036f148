import { readFileSync } from 'node:fs';
import { request } from 'undici';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { run } from '../../../src/cli/run.ts';
import { freePort } from '../../free-port.ts';
import { patient } from '../../time-limits.ts';
import { type FakeIo, fakeIo } from '../../unit/cli/fake-io.ts';
import { apiServer, type TestApi } from '../harness.ts';

const rbac = '/apis/rbac.authorization.k8s.io/v1';
let api: TestApi;
let io: FakeIo;
let ended: Promise<number>;
/** The namespace whose role `view` the viewer has, and one where the viewer has none. */
let seen: string;
let hidden: string;
let token: string;
let page: string;

const must = async (path: string, body: object) => {
  const answer = await api.call('POST', path, body);
  expect(answer.code, answer.body?.message).toBe(201);
  return answer.body;
};

beforeAll(async () => {
  api = apiServer();
  [seen, hidden] = [await api.namespace('seen'), await api.namespace('hidden')];
  for (const [namespace, name] of [
    [seen, 'shown'],
    [hidden, 'secret'],
  ]) {
    const node = { apiVersion: 'murmuration.dev/v1alpha1', kind: 'ValidatorNode', metadata: { name }, spec: {} };
    await must(`/apis/murmuration.dev/v1alpha1/namespaces/${namespace}/validatornodes`, node);
  }
  const accounts = `/api/v1/namespaces/${seen}/serviceaccounts`;
  await must(accounts, { metadata: { name: 'viewer' } });
  token = (await must(`${accounts}/viewer/token`, { spec: { audiences: [] } })).status.token;
  // In a whole cluster, a controller puts these two together as `view`.
  const installed = parseAllDocuments(readFileSync('manifests/operator/install.yaml', 'utf8')).map((one) => one.toJS());
  const role = installed.find((one) => one?.kind === 'ClusterRole' && one.metadata.name === 'murmuration-view');
  await must(`${rbac}/clusterroles`, { metadata: { name: seen }, rules: role.rules });
  for (const name of ['system:aggregate-to-view', seen]) {
    await must(`${rbac}/namespaces/${seen}/rolebindings`, {
      metadata: { name },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name },
      subjects: [{ kind: 'ServiceAccount', name: 'viewer', namespace: seen }],
    });
  }
  const system = await api.namespace('system');
  io = fakeIo({ env: { KUBECONFIG: api.kubeconfig } });
  const off = ['--metrics-address', '0', '--health-address', '0'];
  const flags = ['--namespace', system, '--watch-namespaces', system, '--image', 'none', ...off];
  // This operator is an administrator, which must not help the viewer.
  const address = `127.0.0.1:${await freePort()}`;
  page = `http://${address}`;
  ended = run(['operator', ...flags, '--ui-address', address], io);
  await vi.waitFor(() => request(page), { timeout: patient(10_000) });
});
afterAll(async () => {
  io?.stop.abort();
  await ended;
  await api.close();
});

/** Everything that the page of a namespace is sent until it contains one of these texts. */
async function sent(namespace: string, headers: Readonly<Record<string, string>>, ...texts: readonly string[]) {
  const { body } = await request(`${page}/${namespace}/live`, { headers });
  let all = '';
  for await (const part of body) {
    all += part;
    if (texts.some((text) => all.includes(text))) break;
  }
  return all;
}

it('a viewer who has signed in sees the namespace whose role `view` the token has, and no other', async () => {
  const answer = await request(`${page}/${seen}/session`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ token }),
  });
  expect(answer.statusCode).toBe(204);
  const headers = { cookie: String(answer.headers['set-cookie']).split(';')[0] ?? '' };
  const own = await sent(seen, headers, '"name":"shown"', 'no permission');
  expect(own).toContain('"name":"shown"');
  expect(own).not.toContain('eventsTrouble');
  const other = await sent(hidden, headers, 'secret', 'no permission');
  expect(other).toContain(`You have no permission to see the fleets in namespace ${hidden}.`);
  expect(other).not.toContain('secret');
});

it("a viewer cannot ask a model with the operator's rights", async () => {
  const apiVersion = 'murmuration.dev/v1alpha1';
  const objects = `/apis/${apiVersion}/namespaces/${seen}`;
  const spec = { data: { source: { builtin: 'digits' } } };
  await must(`${objects}/models`, { apiVersion, kind: 'Model', metadata: { name: 'digits' }, spec });
  const status = { podName: 'shown' };
  await api.call('PATCH', `${objects}/validatornodes/shown/status`, { status }, 'application/merge-patch+json');
  const headers = { authorization: `Bearer ${token}`, origin: page, 'content-type': 'application/json' };
  const predict = async (namespace: string) =>
    (await request(`${page}/${namespace}/models/digits/predict`, { method: 'POST', headers, body: '{}' })).body.text();
  expect(await predict(seen)).toContain('This needs the permission to create pods/proxy');
  expect(await predict(hidden)).toContain('You may not read the Models');
});

it('a wrong token shows nothing', async () => {
  const headers = { authorization: `Bearer ${token}x` };
  expect(await sent(seen, headers, 'event:')).toBe('The cluster rejects this token. It is wrong, or it has expired.');
});
