import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { ConfigMap, type KubeObject, Secret } from '../../../src/lib/kube/index.ts';
import { Model, Network, ValidatorFleet, ValidatorNode } from '../../../src/operator/kinds.ts';
import { missing } from '../../missing-program.ts';
import { fleet, has, model, node, type Stage, setStage, untilSettled } from './stage.ts';

const run = promisify(execFile);
const path = [process.env.KUBEBUILDER_ASSETS ?? '', process.env.PATH ?? ''].join(delimiter);
const found = await run('kubectl', ['version', '--client'], { env: { PATH: path } }).then(
  () => true,
  () => false,
);
if (!found) it.skip(missing('docs/operations/backup.md (there is no kubectl on PATH)'));

let stage: Stage;
let folder: string;
beforeEach(async () => {
  stage = await setStage();
  folder = await mkdtemp(join(tmpdir(), 'murmuration-backup-'));
  const config = JSON.parse(await readFile(stage.api.kubeconfig, 'utf8'));
  config.contexts[0].context.namespace = stage.namespace;
  await writeFile(join(folder, 'kubeconfig'), JSON.stringify(config), { mode: 0o600 });
});
afterEach(async () => {
  await stage.end();
  await rm(folder, { recursive: true, force: true });
});

/** Runs the commands in a section of the page. */
async function follow(section: string): Promise<void> {
  const page = await readFile('docs/operations/backup.md', 'utf8');
  const text = page.split(/^## /m).find((part) => part.startsWith(`${section}\n`)) ?? '';
  const commands = [...text.matchAll(/^\$ (.*)$/gm)].map(([, command]) => command ?? '');
  expect(commands.length).toBeGreaterThanOrEqual(3);
  const script = ['set -euo pipefail', ...commands].join('\n').replaceAll('murmuration-system', stage.system);
  await run('bash', ['-c', script], { cwd: folder, env: { PATH: path, HOME: folder, KUBECONFIG: 'kubeconfig' } });
}

/** Peer id and stake key of each validator. */
async function identities(): Promise<Readonly<Record<string, readonly unknown[]>>> {
  const { items } = await stage.client.list(ValidatorNode, { namespace: stage.namespace });
  return Object.fromEntries(
    items.map(({ metadata, status }) => [metadata.name, [status?.peerId, status?.stake?.publicKey]]),
  );
}

const running = async (): Promise<void> => {
  await untilSettled(stage, 'flock', 2);
  await stage.until('robin is Ready', async () => {
    const found = await stage.get(ValidatorNode, 'robin');
    return found !== undefined && has(found, 'Ready', 'True');
  });
};

it.runIf(found)(
  'the commands in docs/operations/backup.md restore the gas account and the endpoint of a chain',
  async () => {
    await stage.apply(node('robin'));
    await stage.until('robin has a key', async () => (await identities()).robin?.[0] !== undefined);
    await stage.operator.stop();
    const [names, data, address] = [['gas', 'rpc'], { value: btoa('secret') }, `0x${'ab'.repeat(20)}`];
    for (const name of names)
      await stage.client.create(Secret, { apiVersion: 'v1', kind: 'Secret', metadata: stage.key(name), data });
    const chain = {
      rpcSecretRef: { name: 'rpc' },
      chainId: 31_337,
      contracts: { stakes: address, jobs: address, storage: address, governance: address },
      gasAccount: { secretRef: { name: 'gas' } },
    };
    const network = {
      apiVersion: 'murmuration.dev/v1alpha1',
      kind: 'Network',
      metadata: stage.key('market'),
      spec: { chain },
    };
    await stage.client.create<KubeObject>(Network, network);
    await follow('Back up');
    for (const name of names) await stage.client.delete(Secret, stage.key(name));
    await follow('Restore');
    for (const name of names) expect((await stage.client.get(Secret, stage.key(name))).data).toEqual(data);
  },
);

it.runIf(found).each([
  ['in a new cluster too', false],
  ['also where the operator has already made a key', true],
])('the commands in docs/operations/backup.md restore a lost namespace with its keys, %s', async (_, isInstalled) => {
  for (const object of [model('digits'), fleet('flock', 2), node('robin')]) await stage.apply(object);
  await running();
  const before = await identities();
  expect(Object.keys(before)).toHaveLength(3);
  await follow('Back up');

  for (const [kind, name] of [
    [Model, 'digits'],
    [ValidatorFleet, 'flock'],
    [ValidatorNode, 'robin'],
  ] as const)
    await stage.client.delete<KubeObject>(kind, stage.key(name));
  for (const name of ['flock-0', 'flock-1']) await stage.client.delete(ValidatorNode, stage.key(name));
  await stage.until('all keys are gone', async () => {
    const { items } = await stage.client.list(Secret, { namespace: stage.namespace });
    return items.length === 0 && Object.keys(await identities()).length === 0;
  });
  await stage.operator.stop();
  const system = (name: string) => ({ namespace: stage.system, name });
  const authority = await stage.client.get(Secret, system('murmuration-authority'));
  await stage.client.delete(Secret, system('murmuration-authority'));
  const record = system('murmuration-authority-record');
  await stage.client.delete(ConfigMap, record);
  if (isInstalled) {
    await stage.restart();
    await stage.until(
      'the operator has made a key',
      async () => (await stage.client.find(ConfigMap, record)) !== undefined,
    );
    const env = { PATH: path, HOME: folder, KUBECONFIG: 'kubeconfig' };
    await run('kubectl', ['apply', '-f', 'authority.yaml'], { cwd: folder, env });
    await stage.client.delete(ConfigMap, record);
    await stage.operator.stop();
  }

  await follow('Restore');
  await stage.restart();
  await running();
  expect(await identities()).toEqual(before);
  expect((await stage.client.get(Secret, system('murmuration-authority'))).data).toEqual(authority.data);
  expect(await stage.get(Model, 'digits')).toBeDefined();
  const { members = [] } = stage.overlays.of(`${stage.namespace}/default`)?.charter ?? {};
  const validators = members.filter(({ role }) => role === 'validator');
  // Other keys count as new, and vote at once.
  expect(validators.map(({ since }) => since)).toEqual([0, 0, 0]);
});
