/** Validators come and go while their fleet sleeps or is suspended, and the model of `murmur train` stays. See docs/operations/sleep.md. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { PersistentVolumeClaim, Pod } from '../../src/lib/kube/index.ts';
import { Model, ValidatorFleet, ValidatorNode } from '../../src/operator/kinds.ts';
import { condition, eventually, Home } from './cluster.ts';
import { commandIn, loansCsv, lossSteps, object } from './losses.ts';

const namespace = 'default';
const FLOCK = ['flock-0', 'flock-1'];

let home: Home;
/** The CID of the version that `murmur train` has ended with. */
let trained: string;
const { shell, atRest } = lossSteps(() => home);

const changeFleet = (spec: object) => home.client.patch(ValidatorFleet, { namespace, name: 'flock' }, { spec });
const changeModel = (spec: object) => home.client.patch(Model, { namespace, name: 'loans' }, { spec });
const fleetIs = (reason: 'Asleep' | 'Suspended') =>
  eventually(`the fleet to be ${reason}`, 240, async () => {
    const fleet = await home.find(ValidatorFleet, 'flock');
    if (condition(fleet, 'Ready').reason === reason) return true;
    throw new Error(JSON.stringify([fleet?.status?.sleep, condition(fleet, 'Ready')]));
  });
const nodeWhere = (name: string, what: string, holds: (node: ValidatorNode | undefined) => boolean) =>
  eventually(`${name} ${what}`, 240, async () => {
    const node = await home.find(ValidatorNode, name);
    if (!holds(node)) throw new Error(JSON.stringify(node?.status));
    return { node };
  });
const isReady = (node: ValidatorNode | undefined): boolean => condition(node, 'Ready').status === 'True';

/** @returns a wait for its successor */
async function deleteValidator(name: string): Promise<() => Promise<unknown>> {
  const { uid } = (await home.find(ValidatorNode, name))!.metadata;
  await home.client.delete(ValidatorNode, { namespace, name });
  return () => nodeWhere(name, 'to be replaced', (node) => node?.metadata.uid !== uid && isReady(node));
}

async function expectTrainedVersion(): Promise<void> {
  expect(await shell('murmur predict loans --file loans.csv')).toContain(trained);
  const ages = (await home.find(Model, 'loans'))!.status!.versions!.map(({ age }) => age);
  expect(ages).toEqual([...new Set(ages)]);
}

beforeAll(async () => {
  home = await Home.make();
  const manifest = join(home.folder, 'fleet.yaml');
  await writeFile(manifest, object('ValidatorFleet', 'flock', { replicas: 2 }));
  await writeFile(join(home.folder, 'loans.csv'), loansCsv());
  await home.done('up', '--cluster', 'embedded', '--manifest', manifest);
  await shell('murmur train loans.csv --label outcome --network default --yes');
  trained = (await atRest('loans')).status!.servedVersion!.cid;
  await changeModel({ serving: { scaleToZero: {} } });
  await changeFleet({ sleep: { afterSeconds: 10 } });
});
afterAll(() => home.remove());

test('the model survives the replacement of all its sleeping validators', async () => {
  for (const name of FLOCK) {
    await fleetIs('Asleep');
    await (await deleteValidator(name))();
  }
  await fleetIs('Asleep');
  await expectTrainedVersion();
});

test('a new validator wakes the fleet, and answers with its version when the fleet sleeps again', async () => {
  await fleetIs('Asleep');
  await home.apply(object('ValidatorNode', 'robin', {}));
  await nodeWhere('robin', 'to be ready', isReady);
  await fleetIs('Asleep');
  await expectTrainedVersion();
  await home.client.delete(ValidatorNode, { namespace, name: 'robin' });
  await nodeWhere('robin', 'to be gone', (node) => node === undefined);
});

test('drain finds sleepers by their node, and moves their chunks', async () => {
  await changeModel({ shards: { replicas: 1 } });
  await nodeWhere('flock-0', 'to be ready', isReady);
  const { nodeName } = (await home.find(Pod, 'flock-0'))!.spec!;
  await fleetIs('Asleep');
  expect(await shell(`murmur drain ${nodeName} --undo`)).toContain('flock-0');
  for (const name of FLOCK) {
    expect(await shell(`murmur drain ${name}`)).toContain(`${name} is drained`);
    await fleetIs('Asleep');
    await shell(`murmur drain ${name} --undo`);
  }
});

test('the suspended validator with all chunks is deleted only after the advice to resume its fleet', async () => {
  await changeFleet({ suspend: true });
  await fleetIs('Suspended');
  const replaced = await deleteValidator('flock-0');
  const { node } = await nodeWhere(
    'flock-0',
    'to wait',
    (one) => condition(one, 'Drained').reason === 'FleetSuspended',
  );
  await shell(commandIn(condition(node, 'Ready').message));
  await replaced();
  await expectTrainedVersion();
});

/** Waits until the temporary validator is gone too. The validators can be ready only with the upload. */
async function expectAllReplaced(successors: readonly (() => Promise<unknown>)[]): Promise<void> {
  await Promise.all(successors.map((replaced) => replaced()));
  await nodeWhere('flock-2', 'to be gone', (node) => node === undefined);
  await fleetIs('Asleep');
  await expectTrainedVersion();
}

test('the model survives the deletion of all suspended validators in turn, with the advice of murmur status', async () => {
  await changeFleet({ suspend: true });
  await fleetIs('Suspended');
  const successors = [];
  for (const name of FLOCK) {
    successors.push(await deleteValidator(name));
    await nodeWhere(name, 'to wait', (one) => condition(one, 'Drained').reason === 'FleetSuspended');
  }
  const lines = (await shell('murmur status')).split('\n');
  await shell(commandIn(lines.find((line) => line.startsWith('Deleting flock-0'))!));
  await expectAllReplaced(successors);
});

test('the model survives the deletion of all validators at once while they run', async () => {
  await expectAllReplaced(await Promise.all(FLOCK.map(deleteValidator)));
});

test('the deletion of a sleeping fleet ends, and its volumes go with the Model', async () => {
  await fleetIs('Asleep');
  await home.client.delete(ValidatorFleet, { namespace, name: 'flock' });
  for (const name of FLOCK) await nodeWhere(name, 'to be gone', (node) => node === undefined);
  const volumes = async () => (await home.client.list(PersistentVolumeClaim, { namespace })).items.length;
  expect(await volumes()).toBe(FLOCK.length);
  for (const { metadata } of (await home.client.list(Model, { namespace })).items)
    await home.client.delete(Model, { namespace, name: metadata.name });
  await eventually('the volumes to go', 60, async () => (await volumes()) === 0);
});
