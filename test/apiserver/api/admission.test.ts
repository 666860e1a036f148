import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { API_VERSION, GROUP, KINDS, type KindName } from '../../../src/api/index.ts';
import { renderArguments } from '../../../tools/chart/operator-objects.ts';
import { patient } from '../../time-limits.ts';
import { type Answer, apiServer, connect, type TestApi } from '../harness.ts';
import { findHelm, template } from './helm.ts';

const helm = await findHelm();
const admin = apiServer();
const clients = [admin];
afterAll(() => Promise.all(clients.map((client) => client.close())));

const ADMISSION = '/apis/admissionregistration.k8s.io/v1';
const pretrained = (fields: object) => ({ architecture: { pretrained: fields } });
const model = (fields: object = {}) => ({ task: 'embedding', ...pretrained({ hub: 'a/b', ...fields }) });
const GRANT = { url: 's3://lake/exports', secretRef: { name: 'theirs' } };
const withToken = (name: string) => model({ endpoint: 'https://hub.test', tokenSecretRef: { name } });
const fleet = (spec: object) => ({ replicas: 1, template: { spec } });
const pod = (spec: object) => ({ podTemplate: { spec } });
const MOUNTING = pod({ volumes: [{ name: 'more', secret: { secretName: 'theirs' } }] });
const RUNTIME = { name: 'torch', image: 'acme/torch:2', resources: { limits: { cpu: 1 } }, ...MOUNTING };
const contracts = Object.fromEntries(
  ['stakes', 'jobs', 'storage', 'governance'].map((name, i) => [name, `0x${String(i + 1).repeat(40)}`]),
);
const network = (name: string, rpc: object = { rpc: 'http://chain.test' }) => ({
  chain: { ...rpc, chainId: 31337, contracts, gasAccount: { secretRef: { name } } },
});

describe.runIf(helm.found)('the admission policy', () => {
  const program = helm.found ? helm.path : '';
  let namespace: string;
  /** May write all our kinds, and read only the Secret `mine`. */
  let author: TestApi;
  let operator: TestApi;

  const verdictOf = ({ code, body }: Answer): string => (code < 300 ? 'admitted' : `${code} ${body.message}`);
  const pathOf = (kind: KindName) => `/apis/${API_VERSION}/namespaces/${namespace}/${KINDS[kind].plural}`;
  const objectOf = (kind: KindName, name: string, spec: object) => ({
    apiVersion: API_VERSION,
    kind,
    metadata: { name },
    spec,
  });
  const create = async (who: TestApi, kind: KindName, spec: object) =>
    verdictOf(await who.call('POST', `${pathOf(kind)}?dryRun=All`, objectOf(kind, 'new', spec)));
  const edit = async (kind: KindName, patch: object) =>
    verdictOf(await author.call('PATCH', `${pathOf(kind)}/stored?dryRun=All`, patch, 'application/merge-patch+json'));

  async function must(path: string, object: object): Promise<Answer['body']> {
    const answer = await admin.call('POST', path, object);
    expect(verdictOf(answer)).toBe('admitted');
    return answer.body;
  }

  async function account(name: string, rules: readonly object[]): Promise<TestApi> {
    const accounts = `/api/v1/namespaces/${namespace}/serviceaccounts`;
    const rbac = `/apis/rbac.authorization.k8s.io/v1/namespaces/${namespace}`;
    const metadata = { name };
    await must(accounts, { metadata });
    await must(`${rbac}/roles`, { metadata, rules });
    const subjects = [{ kind: 'ServiceAccount', name, namespace }];
    await must(`${rbac}/rolebindings`, { metadata, roleRef: { kind: 'Role', name }, subjects });
    const client = connect({ ...admin, token: (await must(`${accounts}/${name}/token`, { spec: {} })).status.token });
    clients.push(client);
    return client;
  }

  beforeAll(async () => {
    namespace = await admin.namespace('admission');
    const objects = await template(program, {
      watchNamespaces: [namespace],
      fullnameOverride: namespace,
      'crds.install': false,
    });
    const find = (wanted: string, where?: string) =>
      objects.find(({ kind, metadata }) => kind === wanted && metadata.namespace === where)!;
    const { roleRef } = find('RoleBinding', namespace);
    const role = objects.find(({ kind, metadata }) => kind === roleRef.kind && metadata.name === roleRef.name)!;
    operator = await account('operator', role.rules);
    author = await account('author', [
      { apiGroups: [GROUP], resources: ['*'], verbs: ['*'] },
      { apiGroups: [''], resources: ['secrets'], resourceNames: ['mine'], verbs: ['get'] },
    ]);
    await must(pathOf('Model'), objectOf('Model', 'stored', withToken('theirs')));
    await must(pathOf('Network'), objectOf('Network', 'stored', network('theirs')));
    await must(
      pathOf('ValidatorFleet'),
      objectOf('ValidatorFleet', 'stored', fleet({ image: 'a:1', grants: [GRANT], runtimes: [RUNTIME], ...MOUNTING })),
    );
    const until = (verdict: string) =>
      vi.waitFor(
        async () => expect(await create(author, 'Model', withToken('theirs'))).toContain(verdict),
        patient(20_000),
      );
    await until('admitted');
    await must(`${ADMISSION}/validatingadmissionpolicies`, find('ValidatingAdmissionPolicy'));
    await must(`${ADMISSION}/validatingadmissionpolicybindings`, find('ValidatingAdmissionPolicyBinding'));
    await until('which you may not read');
  });

  it.each<[string, KindName, (name: string) => object]>([
    ['architecture.pretrained.tokenSecretRef', 'Model', withToken],
    ['serving.apiKeySecretRef', 'Model', (name) => ({ ...model(), serving: { apiKeySecretRef: { name } } })],
    ['chain.gasAccount.secretRef', 'Network', network],
    ['chain.rpcSecretRef', 'Network', (name) => network('mine', { rpcSecretRef: { name } })],
    ['proxy.secretRef', 'Network', (name) => ({ owner: 'a', seats: [{ node: 'a' }], proxy: { secretRef: { name } } })],
    ['identity.secretRef', 'ValidatorNode', (name) => ({ identity: { secretRef: { name } } })],
    ['stake.keySecretRef', 'ValidatorNode', (name) => ({ stake: { keySecretRef: { name } } })],
  ])('lets %s name only a Secret that the author may read', async (field, kind, specOf) => {
    expect(await create(author, kind, specOf('mine'))).toBe('admitted');
    expect(await create(author, kind, specOf('theirs'))).toContain(`${field} names the Secret theirs`);
  });

  it.each<[string, object]>([
    ['image', { image: 'b:1' }],
    ['vllm.image', { vllm: { image: 'b:1' } }],
    ['grants', { grants: [GRANT] }],
    ['grants', { grants: [{ url: 's3://lake', podIdentity: true }] }],
    ['runtimes', { runtimes: [{ name: 'torch', image: 'acme/torch:2' }] }],
    ['podTemplate.spec.volumes', MOUNTING],
    [
      'podTemplate.spec.containers',
      pod({ containers: [{ name: 'validator', env: [{ name: 'HTTP_PROXY', value: 'a.test' }] }] }),
    ],
  ])('leaves %s to those who may read all Secrets, such as the operator', async (field, spec) => {
    expect(await create(author, 'ValidatorNode', spec)).toContain(`${field} can expose`);
    expect(await create(author, 'ValidatorFleet', fleet(spec))).toContain(`${field} can expose`);
    expect(await create(operator, 'ValidatorNode', spec)).toBe('admitted');
  });

  it('lets only those who may create Services change that of a Model', async () => {
    const spec = { serving: { service: { type: 'LoadBalancer' } } };
    expect(await edit('Model', { spec })).toMatch(/^403 .* the right to create Services/);
  });

  it('lets only those who may create Services expose the one for workers', async () => {
    const spec = (workers: object) => ({
      data: { source: { builtin: 'digits' } },
      learning: { workers: { admit: 'Invited', ...workers } },
    });
    expect(await create(author, 'Model', spec({}))).toBe('admitted');
    expect(await create(author, 'Model', spec({ service: { type: 'NodePort' } }))).toContain('to create Services');
  });

  it('is not misled by a template in a kind that has none', async () => {
    expect(await create(author, 'Model', { ...withToken('theirs'), template: { spec: {} } })).toMatch(/^403/);
  });

  it.each<[KindName, object]>([
    ['Model', model({ endpoint: 'https://hub.test' })],
    ['Model', { code: { runtime: 'torch', image: 'b:1' } }],
    ['ValidatorNode', {}],
    ['ValidatorFleet', { replicas: 1 }],
    ['ValidatorFleet', fleet(pod({ nodeSelector: { pool: 'a' } }))],
  ])('admits a %s without Secrets: %j', async (kind, spec) => {
    expect(await create(author, kind, spec)).toBe('admitted');
  });

  it.each<[KindName, object]>([
    ['Model', pretrained({ endpoint: 'https://other.test' })],
    ['Model', pretrained({ endpoint: null })],
    ['Model', pretrained({ tokenSecretRef: { key: 'password' } })],
    ['Network', { chain: { rpc: 'http://other.test' } }],
    ['ValidatorFleet', fleet({ image: 'a:2' })],
    ['ValidatorFleet', fleet({ grants: [{ ...GRANT, url: 's3://lake' }] })],
    ['ValidatorFleet', fleet({ grants: [{ ...GRANT, endpoint: 'https://other.test' }] })],
    ['ValidatorFleet', fleet({ runtimes: [{ ...RUNTIME, allowCode: true }] })],
    ['ValidatorFleet', fleet({ runtimes: [{ ...RUNTIME, command: ['env'] }] })],
    ['ValidatorFleet', fleet(pod({ hostAliases: [{ ip: '192.0.2.1', hostnames: ['hub.test'] }] }))],
  ])('refuses to redirect the Secret of a stored %s: %j', async (kind, spec) => {
    expect(await edit(kind, { spec })).toMatch(/^403 .* which you may not read/);
  });

  it.each<[KindName, object]>([
    ['Model', { metadata: { labels: { team: 'a' } }, spec: { shards: { replicas: 1 } } }],
    ['Model', { spec: pretrained({ endpoint: 'https://other.test', tokenSecretRef: null }) }],
    ['Network', { spec: { chain: { slashing: 'Submit' } } }],
    ['ValidatorFleet', { spec: { ...fleet(pod({ nodeSelector: { pool: 'b' } })), replicas: 3 } }],
    ['ValidatorFleet', { spec: fleet({ grants: [] }) }],
    ['ValidatorFleet', { spec: fleet({ runtimes: [] }) }],
  ])('admits other changes of a stored %s: %j', async (kind, patch) => {
    expect(await edit(kind, patch)).toBe('admitted');
  });

  it.each([
    ['--kube-version=1.29.9', undefined],
    ['--kube-version=1.29.9 --api-versions=admissionregistration.k8s.io/v1beta1/ValidatingAdmissionPolicy', 'v1beta1'],
    ['--kube-version=1.30.0-vendor.1', 'v1'],
    ['--set=admissionPolicy.enabled=false', undefined],
  ])('is rendered for %s in version %s', async (flags, version) => {
    const { stdout } = await promisify(execFile)(program, [
      ...renderArguments('charts/murmuration'),
      ...flags.split(' '),
    ]);
    expect(/admissionregistration.k8s.io\/(\w+)/.exec(stdout)?.[1]).toBe(version);
  });
});
