/** Follows docs/operations/sleep.md with real validators, servers and commands. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { withConnection } from '../../src/client/cluster/connection.ts';
import type { ClientIo } from '../../src/client/io.ts';
import { PersistentVolumeClaim, Pod } from '../../src/lib/kube/index.ts';
import { Model, ValidatorFleet, ValidatorNode } from '../../src/operator/kinds.ts';
import { condition, eventually, Home } from './cluster.ts';
import { adviceOf, commandIn, loansCsv, lossSteps, object } from './losses.ts';

const API_KEY = 'a-key-that-is-long-enough-0123456789';
const TRAIN = 'murmur train loans.csv --label outcome --yes';
const sleep = { afterSeconds: 10 };
const namespace = 'default';

let home: Home;
const { shell, hasReason, modelWhere } = lossSteps(() => home);

const pods = async (): Promise<string> =>
  (await home.client.list(Pod, { namespace })).items
    .map(({ metadata }) => metadata.name)
    .sort()
    .join();
const untilPods = (names: string) =>
  eventually(`the pods "${names}"`, 180, async () => {
    if ((await pods()) === names) return true;
    const { items } = await home.client.list(ValidatorFleet, { namespace });
    throw new Error(JSON.stringify(items.map(({ status }) => status?.sleep)));
  });
const changeFleet = (name: string, spec: object) => home.client.patch(ValidatorFleet, { namespace, name }, { spec });
const changeModel = (name: string, spec: object) => home.client.patch(Model, { namespace, name }, { spec });
const servers = (name: string, more: object = {}): string =>
  object('ValidatorFleet', name, { replicas: 1, template: { spec: { role: 'server' } }, ...more });
/** The age of each validator's weights, once both have loaded the only Model. */
const ages = (): Promise<readonly number[]> =>
  eventually('both validators to have loaded the Model', 60, async () => {
    const models = await Promise.all(['flock-0', 'flock-1'].map(async (pod) => (await home.status(pod)).models[0]!));
    return models.every(({ startedFrom }) => startedFrom !== undefined) && models.map(({ age }) => age);
  });
const stakeKeys = async () =>
  (await home.client.list(ValidatorNode, { namespace })).items.flatMap(({ status }) => status?.stake?.publicKey ?? []);
let keys: readonly string[];

/** The statuses of requests that arrive at the pod `door-0` at once. */
function predict(count: number, apiKey: string): Promise<readonly number[]> {
  const io = { env: home.env, folder: home.folder, signal: new AbortController().signal } as ClientIo;
  return withConnection({}, io, async ({ tunnels }) => {
    const url = `http://127.0.0.1:${await tunnels.to('door-0', 8080)}/v1/models/loans:predict`;
    const request = { method: 'POST', headers: { 'x-api-key': apiKey }, body: '{"instances": [[0.9, 0.1]]}' };
    return Promise.all(Array.from({ length: count }, async () => (await fetch(url, request)).status));
  });
}

beforeAll(async () => {
  home = await Home.make();
  const manifest = join(home.folder, 'fleet.yaml');
  await writeFile(manifest, object('ValidatorFleet', 'flock', { replicas: 2 }));
  await writeFile(join(home.folder, 'loans.csv'), loansCsv());
  await home.done('up', '--cluster', 'embedded', '--manifest', manifest);
  keys = await stakeKeys();
});
afterAll(() => home.remove());

test('a suspended Model answers, and goes on where it stopped after its fleet was suspended too', async () => {
  await home.apply(
    object('Model', 'digits', { data: { source: { builtin: 'digits' }, scale: '16' }, versions: { everyAge: 100 } }),
  );
  onTestFinished(async () => {
    await home.client.delete(Model, { namespace, name: 'digits' });
  });
  await modelWhere('digits', 'to be served', ({ status }) => status?.servedVersion);
  await changeModel('digits', { suspend: true });
  await hasReason('digits', 'Learning', 'Suspended');
  await home.done('predict', 'digits', '--file', 'samples/seven.json');
  const before = await ages();
  const age = Math.max(...before);

  await changeFleet('flock', { suspend: true });
  await untilPods('');
  const refused = await home.murmur('train', join(home.folder, 'loans.csv'), '--network', 'default');
  expect(refused.err).toContain('The fleet flock is suspended.');
  await shell(commandIn(refused.err.trim()));
  await modelWhere('digits', 'to be ready', (model) => condition(model, 'Ready').status === 'True');
  // Validators can stop at 280 and 300, and certify the weights of 300. The first one then starts from that version.
  const certified = (await home.find(Model, 'digits'))!.status!.version!.age;
  const after = await ages();
  expect(Math.max(...after)).toBe(age);
  for (const [at, own] of before.entries()) expect([own, Math.max(own, certified)]).toContain(after[at]);

  await changeModel('digits', { suspend: false });
  await modelWhere('digits', 'to have a later version', ({ status }) => status!.version!.age > age + 100);
});

test('a fleet without Models sleeps, wakes for a new one, and keeps its last pods that answer', async () => {
  await changeFleet('flock', { sleep });
  await untilPods('');
  await shell(TRAIN);
  await eventually('the fleet to name the Model', 60, async () =>
    (await home.find(ValidatorFleet, 'flock'))?.status?.sleep?.message?.includes('loans has no other pod that answers'),
  );
});

test('with scaleToZero no pod is left, and the advice of the Model wakes them', async () => {
  await changeModel('loans', { serving: { scaleToZero: {} } });
  await untilPods('');
  const asleep = await hasReason('loans', 'Ready', 'Asleep');
  expect(condition(asleep, 'Ready').status).toBe('False');
  expect((await home.done('status')).out).toContain('asleep');
  await shell(adviceOf(asleep, 'Ready'));
  await untilPods('flock-0,flock-1');
});

test('predict names volumes that were lost during sleep, and training again restores the Model', async () => {
  await untilPods('');
  await hasReason('loans', 'Ready', 'Asleep');
  for (const name of ['flock-0-data', 'flock-1-data'])
    await home.client.delete(PersistentVolumeClaim, { namespace, name });
  const { err } = await home.murmur('predict', 'loans', '--file', join(home.folder, 'loans.csv'));
  expect(err).toContain('The version of model loans is lost.');
  await shell(TRAIN);
});

test('requests with the API key wake the servers alone, and fifty at once are answered', async () => {
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'key' }, stringData: { apiKey: API_KEY } };
  await home.apply([JSON.stringify(secret), servers('door'), servers('web', { sleep })].join('\n---\n'));
  await changeModel('loans', {
    serving: { validatorSelector: { 'murmuration.dev/fleet': 'web' }, apiKeySecretRef: { name: 'key' } },
  });
  await untilPods('door-0');
  expect(condition(await hasReason('loans', 'Serving', 'Asleep'), 'Ready')).toMatchObject({
    status: 'True',
    reason: 'Asleep',
  });

  expect(await predict(1, 'another-key')).toEqual([401]);
  expect(await predict(50, API_KEY)).toEqual(Array(50).fill(200));
  expect(await pods()).toBe('door-0,web-0');
});

test('a new export wakes the validators, and the servers answer with its version after all have slept again', async () => {
  await untilPods('door-0');
  const before = (await home.find(Model, 'loans'))!.status!.servedVersion!;
  await writeFile(join(home.folder, 'loans.csv'), `${loansCsv()}\n0.95,0.05,repaid\n0.05,0.95,late`);
  await shell(TRAIN);
  await untilPods('door-0');
  const after = (await home.find(Model, 'loans'))!.status!.servedVersion!;
  expect(after.age).toBeGreaterThan(before.age);
  expect(await shell('murmur predict loans --file loans.csv')).toContain(after.cid);
});

test('the validators have kept their keys and their standing, and the fleet its replicas', async () => {
  expect(await stakeKeys()).toEqual(keys);
  for (const name of ['flock-0', 'flock-1'])
    expect(condition(await home.find(ValidatorNode, name), 'Trusted').status).toBe('True');
  expect((await home.find(ValidatorFleet, 'flock'))?.spec.replicas).toBe(2);
});
