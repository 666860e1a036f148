import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { delimiter, dirname } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { patient } from '../../time-limits.ts';
import { type ControlPlane, startControlPlane } from '../control-plane.ts';
import { connect, type TestApi } from '../harness.ts';
import { findHelm } from './helm.ts';

const helm = await findHelm();
if (!helm.found) it.skip(`a release of the chart (no helm: ${helm.why})`);

const apiVersion = 'murmuration.dev/v1alpha1';
const OURS = `/apis/${apiVersion}/namespaces/default`;
/** What users and the operator have created with release 0.1.0. Helm knows nothing about it. */
const LASTING = [
  [
    `${OURS}/models`,
    { kind: 'Model', metadata: { name: 'digits' }, spec: { data: { source: { builtin: 'digits' }, classes: 10 } } },
  ],
  [`${OURS}/validatorfleets`, { kind: 'ValidatorFleet', metadata: { name: 'flock' }, spec: { replicas: 2 } }],
  [`${OURS}/validatornodes`, { kind: 'ValidatorNode', metadata: { name: 'flock-0' }, spec: {} }],
  ['/api/v1/namespaces/default/secrets', { metadata: { name: 'flock-0-stake' } }],
  ['/api/v1/namespaces/default/configmaps', { metadata: { name: 'default-charter' } }],
  [
    '/api/v1/namespaces/default/persistentvolumeclaims',
    {
      metadata: { name: 'flock-0-data' },
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
    },
  ],
  ['/api/v1/namespaces/murmuration-system/secrets', { metadata: { name: 'murmuration-authority' } }],
] as const;

describe.runIf(helm.found)('a release of the chart', () => {
  let plane: ControlPlane;
  let api: TestApi;
  // An API server of its own, since the chart brings the kinds.
  beforeAll(async () => {
    plane = await startControlPlane();
    api = connect(plane);
  });
  afterAll(async () => {
    await api?.close();
    await plane?.stop();
  });

  const run = async (command: string): Promise<string> => {
    const programs = [
      helm.found ? dirname(helm.path) : '',
      process.env.KUBEBUILDER_ASSETS ?? '',
      process.env.PATH ?? '',
    ];
    const env = { ...process.env, PATH: programs.join(delimiter), KUBECONFIG: plane.kubeconfig };
    return (await promisify(execFile)('bash', ['-c', command], { env, timeout: patient(120_000) })).stdout;
  };

  /** The commands for helm and kubectl in a section of docs/operations/install.md. */
  const commandsOf = async (section: string): Promise<readonly string[]> => {
    const page = await readFile('docs/operations/install.md', 'utf8');
    const text = page.split(/^### /m).find((part) => part.startsWith(`${section}\n`)) ?? '';
    return [...text.matchAll(/^\$ ((?:helm|kubectl) .*)$/gm)].map(([, command]) => command ?? '');
  };

  const lasting = () =>
    Promise.all(
      LASTING.map(async ([path, { metadata }]) => {
        const { code, body } = await api.call('GET', `${path}/${metadata.name}`);
        return {
          name: metadata.name,
          code,
          uid: body.metadata?.uid,
          generation: body.metadata?.generation,
          spec: body.spec,
        };
      }),
    );

  it('upgrades from 0.1.0, and keeps keys, volumes, fleets and models when it is uninstalled', async () => {
    const released = 'test/apiserver/api/released/chart-0.1.0.tgz';
    await run(`helm install murmuration ${released} -n murmuration-system --create-namespace`);
    for (const [path, object] of LASTING) {
      const { code, body } = await api.call('POST', path, path.startsWith(OURS) ? { apiVersion, ...object } : object);
      expect(code, `${object.metadata.name}: ${body.message}`).toBe(201);
    }
    const before = await lasting();

    const [upgrade = ''] = await commandsOf('Upgrade');
    expect(await run(upgrade)).toMatch(/STATUS: deployed\nREVISION: 2/);
    const upgraded = await lasting();
    expect(upgraded).toMatchObject(before);
    // Another spec would replace the pods of the fleet.
    expect(upgraded.find(({ name }) => name === 'flock')).toEqual(before.find(({ name }) => name === 'flock'));

    await run('helm uninstall murmuration -n murmuration-system');
    expect(await lasting()).toEqual(upgraded);
    const operator = await api.call('GET', '/apis/apps/v1/namespaces/murmuration-system/deployments/murmuration');
    expect(operator.code).toBe(404);
  });

  it('can be installed again, and removed with everything', async () => {
    await run('helm install murmuration charts/murmuration -n murmuration-system');
    // Read each kind, as the operator would. The API server's first attempt to delete a kind that was never read fails, and if its
    // retry then meets a conflict, it does not try again for minutes.
    await run('kubectl get vf,vn,mdl,ms,net,stakekeyreservations --all-namespaces');
    const commands = await commandsOf('Uninstall');
    expect(commands).toHaveLength(6);
    // No controller runs here that would finish the deletion of a namespace.
    for (const command of commands.filter((one) => !one.includes('delete namespace'))) await run(command);
    const { body } = await api.call('GET', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions');
    expect(body.items.map(({ metadata }: { metadata: { name: string } }) => metadata.name)).toEqual([]);
  });
});
