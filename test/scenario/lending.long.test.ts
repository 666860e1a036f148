import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { seeded } from '../../src/lib/base/index.ts';
import { Pod } from '../../src/lib/kube/index.ts';
import { Model } from '../../src/operator/kinds.ts';
import { patient } from '../time-limits.ts';
import { jsonLines, modelFolder, TEXTS } from '../unit/ml/learning/lora/engines.ts';
import { MockHub } from '../unit/ml/pretrained/mock-hub.ts';
import { type Lender, startLender } from '../unit/worker/lender.ts';
import { eventually, Home } from './cluster.ts';
import { canMakeNat, natBefore } from './nat.ts';

const object = (kind: string, name: string, spec: object): string =>
  JSON.stringify({ apiVersion: 'murmuration.dev/v1alpha1', kind, metadata: { name }, spec });
/** It never stops, so that workers always get tasks. */
const model = (name: string, spec: object): string =>
  object('Model', name, {
    shards: { replicas: 1 },
    versions: { minimumVoters: 1 },
    learning: { earlyStopping: { enabled: false } },
    ...spec,
  });

let home: Home;
beforeAll(async () => {
  home = await Home.make();
  const data = { source: { builtin: 'digits' }, classes: 10, scale: '16', split: { validationRows: 100 } };
  const objects = [
    model('digits', { architecture: { preset: 'mlp' }, data }),
    object('ValidatorFleet', 'flock', { replicas: 2, template: { spec: {} } }),
  ];
  await writeFile(join(home.folder, 'fleet.yaml'), objects.join('\n---\n'));
  await home.done('up', '--cluster', 'embedded', '--manifest', join(home.folder, 'fleet.yaml'));
}, patient(180_000));
afterAll(() => home.remove());

const workers = async (name = 'digits') => (await home.find(Model, name))?.status?.workers;
const stateOf = async (worker: string) => (await workers())?.peers.find(({ name }) => name === worker);

async function invite(worker: string, name = 'digits', ...flags: readonly string[]): Promise<string> {
  const file = join(home.folder, `${worker}.json`);
  await home.done('worker', 'invite', name, '--out', file, '--enable', ...flags);
  return file;
}

/** Runs the command of the guide, in a home that knows no cluster. */
async function lend(file: string, through: readonly string[] = []): Promise<Lender> {
  const flags = /^\$ murmur worker run laptop.json (.+)$/m.exec(await readFile('docs/guides/lending.md', 'utf8'))![1]!;
  const { PATH, NODE_COMPILE_CACHE } = process.env;
  const env = { PATH, NODE_COMPILE_CACHE, HOME: join(home.folder, 'lender') };
  return startLender([file, ...flags.split(' ')], { env, through });
}

async function contributes(worker: string, name = 'digits'): Promise<void> {
  const tasks = async () => (await workers(name))?.peers.find((one) => one.name === worker)?.tasks ?? 0;
  const before = await tasks();
  await eventually(`tasks of ${worker} in the status`, 90, async () => (await tasks()) > before);
}

test('an invited computer trains until its invitation is revoked', async () => {
  const lender = await lend(await invite('laptop'));
  await lender.says('On probation', 90);
  await contributes('laptop');
  await home.done('worker', 'revoke', 'digits', 'laptop');
  await lender.says('The invitation was revoked', 60);
  const { code, out } = await lender.ended;
  expect(out).toMatch(/^Contributed [1-9]/);
  expect(code).toBe(1);
});

test.runIf(canMakeNat())('a worker behind NAT contributes, and listens on no port', async () => {
  await invite('unused');
  const nat = await natBefore((await workers())!.nodePort!, home.folder);
  await lend(await invite('hidden', 'digits', '--address', nat.address), nat.through);
  await contributes('hidden');
  expect([...nat.sources]).toEqual([nat.router]);
  expect(await nat.listening()).toBe('');
});

test('a worker gets the base of an adapter from its host', async () => {
  await using hub = await MockHub.start({ 'birds/llama': modelFolder('llama') });
  const data = { 'rows.jsonl': `${jsonLines(TEXTS)}` };
  await home.apply(JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'rows' }, data }));
  await home.apply(
    model('notes', {
      task: 'generation',
      architecture: { pretrained: { hub: 'birds/llama', endpoint: hub.url, lora: { rank: 4 } } },
      data: { source: { configMap: { name: 'rows', key: 'rows.jsonl' } } },
      serving: { version: 'best' },
    }),
  );
  onTestFinished(async () => void (await home.client.delete(Model, { namespace: 'default', name: 'notes' })));
  await (await lend(await invite('tuner', 'notes'))).says('Downloading the base', 90);
  await contributes('tuner', 'notes');
});

test('a worker goes on when the data get another column', async () => {
  const store = (columns: readonly string[]): Promise<unknown> => {
    const random = seeded(columns.length);
    const rows = Array.from({ length: 2000 }, () => columns.map(() => Math.round(1000 * random())));
    const lines = [[...columns, 'label'], ...rows.map((row) => [...row, row.at(-1)! > 500 ? 'yes' : 'no'])];
    const data = { 'rows.csv': lines.join('\n') };
    return home.apply(JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'orders' }, data }));
  };
  await store(['price', 'weight']);
  const source = { configMap: { name: 'orders', key: 'rows.csv' } };
  await home.apply(model('orders', { data: { source, split: { validationRows: 100 } } }));
  onTestFinished(async () => void (await home.client.delete(Model, { namespace: 'default', name: 'orders' })));
  const lender = await lend(await invite('office', 'orders'));
  await lender.says('Training ', 90);
  await contributes('office', 'orders');

  await store(['price', 'weight', 'distance']);
  await lender.says('Training ', 120);
  await lender.says('Contributed', 90);
  await contributes('office', 'orders');
  expect(await workers('orders')).toMatchObject({ dropped: 0 });
  const sizes = (await lender.stop()).err.match(/Training .+ weights/g);
  expect(new Set(sizes).size, String(sizes)).toBe(2);
});

test('a worker outlasts a copy of its invitation, sleep, and the loss of its host', async () => {
  const file = await invite('desktop');
  const lender = await lend(file);
  await contributes('desktop');
  const copy = await lend(file);
  await copy.says('Another worker is running with this invitation');
  expect((await copy.stop()).err).not.toContain('Connected');

  process.kill(lender.pid, 'SIGSTOP');
  await eventually('the host to miss it', 90, async () => (await stateOf('desktop'))?.state === 'away');
  process.kill(lender.pid, 'SIGCONT');
  await lender.says('No connection');
  await contributes('desktop');

  const name = (await workers())!.host!;
  await home.client.delete(Pod, { namespace: 'default', name });
  await lender.says(`Connected to ${name === 'flock-0' ? 'flock-1' : 'flock-0'}`, 120);
  await lender.says('Contributed', 60);
  const { code } = await lender.stop('SIGTERM');
  expect(code).toBe(0);
  expect(await workers()).toMatchObject({ dropped: 0 });
});
