/** The chart's role for training, with real RBAC and the admission policy. Each test goes on from the one before. */
import { execFileSync } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { API_VERSION } from '../../../src/api/index.ts';
import type { Finding } from '../../../src/cli/doctor/finding.ts';
import { TRAINING_COMMANDS } from '../../../src/cli/doctor/permissions.ts';
import { run } from '../../../src/cli/run.ts';
import { commandIn } from '../../scenario/losses.ts';
import { fakeIo } from '../../unit/cli/fake-io.ts';
import { type Rendered, template } from '../api/helm.ts';
import { kubeconfig } from '../control-plane.ts';
import { apiServer, connect, type TestApi } from '../harness.ts';
import { model } from '../operator/stage.ts';

const programOf = (name: string): string => execFileSync('tools/get.sh', [name], { encoding: 'utf8' }).trim();
const [helm, kubectl] = [programOf('helm'), programOf('kubectl')];
const admin = apiServer();
const isRole = ({ metadata }: Rendered): boolean => metadata.name === 'murmuration-train';
const asAdmin = (line: string, input = '') =>
  execFileSync('sh', ['-c', line.replace('kubectl', `"${kubectl}" --kubeconfig "${admin.kubeconfig}"`)], { input });

let namespace: string;
let folder: string;
let installed: string;
let dana: TestApi;

beforeAll(async () => {
  namespace = await admin.namespace('train');
  const objects = await template(helm, { watchNamespaces: [namespace], 'crds.install': false });
  const items = objects.filter((one) => isRole(one) || one.kind.startsWith('ValidatingAdmissionPolicy'));
  installed = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
  asAdmin('kubectl apply -f -', installed);
  const accounts = `/api/v1/namespaces/${namespace}/serviceaccounts`;
  await admin.call('POST', accounts, { metadata: { name: 'dana' } });
  const { token } = (await admin.call('POST', `${accounts}/dana/token`, { spec: {} })).body.status;
  folder = await mkdtemp(join(tmpdir(), 'murmur-role-'));
  dana = connect({ ...admin, token, kubeconfig: join(folder, 'kubeconfig') });
  await writeFile(dana.kubeconfig, kubeconfig(dana));
});
afterAll(async () => {
  asAdmin('kubectl delete -f -', installed);
  await Promise.all([admin.close(), dana.close(), rm(folder, { recursive: true })]);
});

async function findings(): Promise<readonly Finding[]> {
  const io = fakeIo({ env: { KUBECONFIG: dana.kubeconfig }, now: Date.now });
  await run(['doctor', '-n', namespace, '-o', 'json'], io);
  return JSON.parse(io.written.out()).findings;
}
const rights = async (): Promise<Finding> => (await findings()).find(({ check }) => check === 'rights')!;

it('the advice of the doctor gives a user without rights all commands for training', async () => {
  const { level, fix } = await rights();
  expect(level).toBe('error');
  asAdmin(commandIn(fix!));
  await expect.poll(rights).toMatchObject({
    level: 'ok',
    message: expect.stringContaining(`you may use: ${Object.keys(TRAINING_COMMANDS).join(', ')}. You may not: patch`),
  });
  expect((await findings()).filter(({ level }) => level === 'error' || level === 'warning')).toEqual([]);
});

it('the role reads no Secret, and writes nothing but Models, so it gets neither a pod nor a token', async () => {
  const { body } = await dana.call('POST', '/apis/authorization.k8s.io/v1/selfsubjectrulesreviews', {
    spec: { namespace },
  });
  const rules: readonly { readonly verbs: string[]; readonly resources: string[] }[] = body.status.resourceRules;
  const all = rules.flatMap(({ resources }) => resources);
  expect(all.filter((name) => /secrets|serviceaccounts|exec|attach|^nodes|\*/.test(name))).toEqual([]);
  const written = rules
    .filter(({ verbs }) => verbs.some((verb) => !['get', 'list', 'watch'].includes(verb)))
    .flatMap(({ resources }) => resources.filter((name) => !name.startsWith('selfsubject')));
  expect(written.sort()).toEqual(['models', 'pods/portforward', 'pods/proxy']);
});

it('its Models cannot name a Secret', async () => {
  const create = (spec: object) =>
    dana.call('POST', `/apis/${API_VERSION}/namespaces/${namespace}/models?dryRun=All`, model('new', spec));
  const secret = { name: 'flock-0-stake' };
  for (const spec of [
    { serving: { apiKeySecretRef: secret } },
    { task: 'embedding', data: undefined, architecture: { pretrained: { hub: 'a/b', tokenSecretRef: secret } } },
  ])
    await expect.poll(async () => (await create(spec)).body.message).toContain('which you may not read');
  expect((await create({})).code).toBe(201);
});

it.each(['admissionPolicy.enabled', 'rbac.userRoles.create'])('the role is left out without %s', async (value) => {
  expect((await template(helm, { [value]: false, 'crds.install': false })).filter(isRole)).toEqual([]);
});
