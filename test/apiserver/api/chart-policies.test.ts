/** The NetworkPolicies of the chart, and what the operator does for them with the permissions that the chart gives it. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { KubeConfig } from '@kubernetes/client-node';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { LABELS, PORTS } from '../../../src/api/index.ts';
import { Client, Forbidden, Manager, NetworkPolicy, Pod } from '../../../src/lib/kube/index.ts';
import { HTTP_INTERNAL, managed } from '../../../src/operator/labels.ts';
import { policiesFeature } from '../../../src/operator/policies/feature.ts';
import { apiServer } from '../harness.ts';
import { findHelm, type Rendered, template } from './helm.ts';

const helm = await findHelm();
const path = helm.found ? helm.path : '';
const api = apiServer();
afterAll(() => api.close());

if (!helm.found) test.skip(`the policies of the chart (no helm: ${helm.why})`);

describe.runIf(helm.found)('port 8080 of validators', () => {
  const inNamespace = (name: string) => ({
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } },
  });
  const operator = expect.objectContaining(inNamespace('murmuration-system'));
  /** By the name of the policy. */
  const peersWith = async (values: Readonly<Record<string, unknown>>) =>
    Object.fromEntries(
      (await template(path, { ...values, 'crds.install': false }))
        .filter(({ kind, metadata }) => kind === 'NetworkPolicy' && metadata.namespace === 'default')
        .flatMap(({ metadata, spec }) =>
          (spec.ingress ?? [])
            .filter(({ ports }: Rendered) => ports[0].port === PORTS.http)
            .map(({ from = 'everyone' }: Rendered) => [metadata.name, from]),
        ),
    );

  test('admits the namespace and the operator, and everyone only where it is published', async () => {
    expect(await peersWith({})).toEqual({
      'murmuration-validators': [{ podSelector: {} }, operator],
      'murmuration-published': 'everyone',
    });
  });

  test('admits httpFrom instead of the namespace and of everyone', async () => {
    expect(await peersWith({ 'networkPolicy.validators.httpFrom': [inNamespace('shop')] })).toEqual({
      'murmuration-validators': [inNamespace('shop'), operator],
    });
  });

  test('admits the proxy of the API server if Helm is connected', async () => {
    const slices = '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices';
    // An API server on loopback makes none.
    await api.call('POST', slices, {
      metadata: { name: 'kubernetes' },
      addressType: 'IPv4',
      endpoints: [{ addresses: ['192.0.2.1'] }],
    });
    const [address] = (await api.call('GET', `${slices}/kubernetes`)).body.endpoints[0].addresses;
    const flags = [
      'template',
      'charts/murmuration',
      '--dry-run=server',
      '--set=crds.install=false',
      `--kubeconfig=${api.kubeconfig}`,
    ];
    const { stdout } = await promisify(execFile)(path, [...flags, '--show-only=templates/networkpolicy.yaml']);
    // The operator's policy, and that of validators.
    expect(stdout.split(`cidr: ${address}/32`)).toHaveLength(3);
  });

  test.each(['podMonitor', 'serviceMonitor'])('is not closed to a %s in silence', async (monitor) => {
    const enabled = { [`metrics.${monitor}.enabled`]: true };
    const refusal = await template(path, enabled).then(String, String);
    const [, name = '', json = ''] = /Name its namespace: --set-json '([\w.]+)=(.*)'/.exec(refusal) ?? [];
    const peers = await peersWith({ ...enabled, [name]: JSON.parse(json) });
    expect(peers['murmuration-validators']).toContainEqual(inNamespace('monitoring'));
  });
});

describe.runIf(helm.found)('the operator', () => {
  let home: string;
  let manager: Manager;
  let client: Client;
  const must = async (...call: Parameters<typeof api.call>) => {
    const { code, body } = await api.call(...call);
    expect(code, body.message).toBeLessThan(300);
    return body;
  };
  const MERGE = 'application/merge-patch+json';
  const policies = (namespace: string) => `/apis/networking.k8s.io/v1/namespaces/${namespace}/networkpolicies`;
  const specsIn = async (namespace: string): Promise<Record<string, object>> =>
    Object.fromEntries(
      (await must('GET', policies(namespace))).items.map((one: Rendered) => [one.metadata.name, one.spec]),
    );

  beforeAll(async () => {
    home = await api.namespace('home');
    const objects = await template(path, { fullnameOverride: home, 'crds.install': false }, home);
    for (const object of objects) {
      const { kind, metadata } = object;
      if (kind.startsWith('ClusterRole'))
        await must('POST', `/apis/${object.apiVersion}/${kind.toLowerCase()}s`, object);
      if (kind === 'ServiceAccount') await must('POST', `/api/v1/namespaces/${home}/serviceaccounts`, object);
      if (kind === 'NetworkPolicy' && metadata.namespace === home) await must('POST', policies(home), object);
    }
    const { status } = await must('POST', `/api/v1/namespaces/${home}/serviceaccounts/${home}/token`, { spec: {} });
    const config = new KubeConfig();
    const cluster = { name: 'test', server: api.url, caData: btoa(api.ca), skipTLSVerify: false };
    config.loadFromClusterAndUser(cluster, { name: 'operator', token: status.token });
    client = Client.from(config);
    manager = new Manager({ client, fieldManager: 'murmuration', identity: 'test' });
    policiesFeature(home).register?.(manager, undefined as never);
    await manager.start();
  });
  afterAll(async () => {
    await manager?.stop();
    await client?.close();
  });

  test('keeps copies of the policies in a namespace for as long as it has validators', async () => {
    const [team, other] = [await api.namespace('team'), await api.namespace('other')];
    const nodes = `/apis/murmuration.dev/v1alpha1/namespaces/${team}/validatornodes`;
    await must('POST', nodes, {
      apiVersion: 'murmuration.dev/v1alpha1',
      kind: 'ValidatorNode',
      metadata: { name: 'one' },
      spec: {},
    });
    const areCopies = async (...names: readonly string[]) => {
      const originals = await specsIn(home);
      const copies = names.map((name) => [`${home}-${name}-copy`, originals[`${home}-${name}`]]);
      await expect.poll(() => specsIn(team)).toEqual(Object.fromEntries(copies));
    };
    await areCopies('validators', 'published', 'training', 'seats');
    expect(await specsIn(other)).toEqual({});

    await must(
      'PATCH',
      `${policies(home)}/${home}-validators`,
      { spec: { ingress: [{ ports: [{ port: 1 }] }] } },
      MERGE,
    );
    await must('DELETE', `${policies(home)}/${home}-published`);
    await must('DELETE', `${policies(team)}/${home}-seats-copy`);
    await areCopies('validators', 'training', 'seats');

    await must('DELETE', `${nodes}/one`);
    await areCopies();
  });

  test('may write no other policy', async () => {
    const [key, spec] = [{ namespace: home, name: home }, { podSelector: {} }];
    const mine = {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata: { ...key, name: 'mine' },
      spec,
    } as const;
    await expect(client.apply(NetworkPolicy, mine, { fieldManager: 'test' })).rejects.toThrow(Forbidden);
    await expect(client.delete(NetworkPolicy, key)).rejects.toThrow(Forbidden);
  });

  test('closes port 8080 of a pod, unless a Service of a Model of its network is published', async () => {
    const namespace = await api.namespace('team');
    const root = `/api/v1/namespaces/${namespace}`;
    const labelsOf = (network: string) => ({ ...managed, [LABELS.network]: network });
    const pods = ['a', 'b'];
    for (const name of pods)
      await must('POST', `${root}/pods`, {
        metadata: { name, labels: labelsOf(name) },
        spec: { containers: [{ name, image: 'none' }] },
      });
    const closed = () =>
      Promise.all(
        pods.map(async (name) => (await client.find(Pod, { namespace, name }))?.metadata.labels?.[HTTP_INTERNAL]),
      );
    const metadata = { name: 'iris-serving', labels: { ...labelsOf('a'), [LABELS.model]: 'iris' } };
    await must('POST', `${root}/services`, { metadata, spec: { ports: [{ port: PORTS.http }] } });
    await expect.poll(closed).toEqual(['true', 'true']);
    await must('PATCH', `${root}/services/iris-serving`, { spec: { type: 'LoadBalancer' } }, MERGE);
    await expect.poll(closed).toEqual([undefined, 'true']);
    await must('DELETE', `${root}/services/iris-serving`);
    await expect.poll(closed).toEqual(['true', 'true']);
  });
});
