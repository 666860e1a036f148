/** Three unequal sites without common rows have chosen their best version, and all are replaced. See docs/guides/own-data.md. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Model, ValidatorFleet, ValidatorNode } from '../../src/operator/kinds.ts';
import { type Ballot, chooseBest } from '../../src/validator/versions/choose-best.ts';
import { LOAN_DATA, loans } from '../unit/ml/data/own/loans.ts';
import { condition, eventually, Home } from './cluster.ts';
import { lossSteps, object } from './losses.ts';

const namespace = 'default';
const PATIENCE = 1000;
const MIN_DELTA = '0.02';
const sitesOf = (seed: number) => ({
  'flock-0': loans(seed, 400, ({ outcome }, row) => (outcome === 'late' || row % 5 === 0) && {}),
  'flock-1': loans(seed + 1, 1500, ({ outcome }, row) => (outcome === 'repaid' || row % 5 === 0) && {}),
  'flock-2': loans(seed + 2, 3000),
});
const FLOCK = Object.keys(sitesOf(1));

let home: Home;
const { shell, atRest, modelWhere } = lossSteps(() => home);

const changeModel = (spec: object) => home.client.patch(Model, { namespace, name: 'loans' }, { spec });
const predict = () => shell('murmur predict loans --file flock-0.csv');
const fleetIs = (name: string, reason: string) =>
  eventually(`${name} to be ${reason}`, 240, async () => {
    const fleet = await home.find(ValidatorFleet, name);
    expect(condition(fleet, 'Ready'), JSON.stringify(fleet?.status)).toMatchObject({ reason });
    return true;
  });

/** The versions with which training has ended, once it has got beyond this age. */
async function endAfter(age: number) {
  await modelWhere('loans', 'to have a later version', ({ status }) => (status?.version?.age ?? 0) > age);
  // Two sites can reach a plateau before the third has its file, and the choice is final only when all have measured the newest versions.
  const { bestVersion: best, version: newest } = await eventually('all sites to rest', 120, async () => {
    const reports = (await Promise.all(FLOCK.map((name) => home.status(name)))).flatMap(({ models }) => models);
    const status = (await atRest('loans')).status!;
    const rivals = status.versions!.filter(
      (one) => one.age > Math.max(status.bestVersion!.age, status.version!.age - PATIENCE),
    );
    const losses = expect.arrayContaining(rivals.map(({ cid }) => expect.objectContaining({ cid })));
    expect(reports).toMatchObject(
      FLOCK.map(() => ({ isAtRest: true, best: { cid: status.bestVersion!.cid }, losses })),
    );
    // They may not have heard each other's losses yet, which could elect a later version.
    const ballots = reports as unknown as readonly Ballot[];
    const election = { ballots, validators: FLOCK.length, certified: status.versions!, isUsable: () => true };
    expect(chooseBest(election, MIN_DELTA)?.cid).toBe(status.bestVersion!.cid);
    // Each file restarts all learners, so only the start of the last site is the age of new rows.
    const { startedAtAge = Number.POSITIVE_INFINITY } = reports.at(-1)!;
    expect(status.version!.age).toBeGreaterThanOrEqual(Math.max(startedAtAge, status.bestVersion!.age) + PATIENCE);
    return status;
  });
  return { best: best!, newest: newest! };
}

/** Deletes all validators at once, and waits until only their successors are left. No version may lose its role meanwhile. */
async function replaceAll(): Promise<void> {
  const rolesOf = ({ status }: Model): string =>
    JSON.stringify(
      status?.versions?.flatMap(({ cid, roles, certifiedAt }) => (roles ? { cid, roles, certifiedAt } : [])),
    );
  const before = rolesOf((await home.find(Model, 'loans'))!);
  const flock = () => Promise.all([...FLOCK, 'flock-3'].map((name) => home.find(ValidatorNode, name)));
  const deleted = (await flock()).map((node) => node?.metadata.uid);
  await Promise.all(FLOCK.map((name) => home.client.delete(ValidatorNode, { namespace, name })));
  const seen: Model[] = [];
  await eventually('the successors', 240, async () => {
    seen.push((await home.find(Model, 'loans'))!);
    const nodes = (await flock()).filter((node) => node !== undefined);
    const states = nodes.map((node) => [node.metadata.name, deleted.includes(node.metadata.uid), node.status?.ready]);
    expect(states, JSON.stringify(states)).toEqual(FLOCK.map((name) => [name, false, 'yes']));
    return true;
  });
  expect(new Set(seen.map(rolesOf))).toEqual(new Set([before]));
  expect(new Set(seen.map((model) => condition(model, 'Improving').reason))).toEqual(new Set(['Plateau']));
  const messages = new Set(
    seen.flatMap((model) => ['Ready', 'Learning'].map((type) => condition(model, type).message)),
  );
  expect([...messages].join('\n')).not.toMatch(/no data of its own|scaled to zero|has trained this model yet/);
}

async function send(name: string, rows: string): Promise<void> {
  await writeFile(join(home.folder, `${name}.csv`), rows);
  await shell(`murmur own-data loans ${name}.csv --validator ${name}`);
}

beforeAll(async () => {
  home = await Home.make();
  const manifest = join(home.folder, 'fleet.yaml');
  await writeFile(manifest, object('ValidatorFleet', 'flock', { replicas: 3 }));
  await home.done('up', '--cluster', 'embedded', '--manifest', manifest);
  const learning = { strategy: 'gossip', earlyStopping: { patience: PATIENCE, minDelta: MIN_DELTA } };
  await home.apply(object('Model', 'loans', { architecture: { preset: 'mlp' }, data: LOAN_DATA, learning }));
  for (const [name, rows] of Object.entries(sitesOf(1))) await send(name, rows);
});
afterAll(() => home.remove());

test('successors keep their files, answer with the best version, and train on with new files', async () => {
  const { best, newest } = await endAfter(0);
  await replaceAll();
  expect(await predict()).toContain(best.cid);
  expect(await shell('murmur pull loans -o json')).toContain(best.cid);
  await atRest('loans');
  const later = sitesOf(4);
  await send('flock-0', later['flock-0']);
  await modelWhere('loans', 'to train on', ({ status }) => (status?.updates ?? 0) > newest.age);
  for (const [name, rows] of Object.entries(later).slice(1)) await send(name, rows);
  await endAfter(newest.age);
});

test('a new server beside the sleeping fleet answers with the best version', async () => {
  await changeModel({ serving: { scaleToZero: {} } });
  await home.client.patch(ValidatorFleet, { namespace, name: 'flock' }, { spec: { sleep: { afterSeconds: 10 } } });
  await fleetIs('flock', 'Asleep');
  const best = (await home.find(Model, 'loans'))!.status!.bestVersion!;
  await home.apply(object('ValidatorFleet', 'web', { replicas: 1, template: { spec: { role: 'server' } } }));
  await fleetIs('web', 'Reconciled');
  expect(await predict()).toContain(best.cid);
  await home.client.delete(ValidatorFleet, { namespace, name: 'web' });
  await eventually('the server to be gone', 120, async () => (await home.find(ValidatorNode, 'web-0')) === undefined);
});

test('the best version survives the replacement of sleepers while another one is pinned', async () => {
  const { bestVersion: best, version: newest } = (await home.find(Model, 'loans'))!.status!;
  const serve = async (version: string, cid: string): Promise<void> => {
    await changeModel({ serving: { version } });
    await modelWhere('loans', `to serve ${version}`, ({ status }) => status?.servedVersion?.cid === cid);
  };
  await serve(newest!.cid, newest!.cid);
  await fleetIs('flock', 'Asleep');
  await replaceAll();
  expect(await predict()).toContain(newest!.cid);
  await serve('best', best!.cid);
  await eventually('the best version to answer', 30, async () => (await predict()).includes(best!.cid));
});

test('the served version survives a replacement while the gate holds the best one back', async () => {
  const { servedVersion: served, version: newest, versions } = (await home.find(Model, 'loans'))!.status!;
  await home.client.patch(ValidatorFleet, { namespace, name: 'flock' }, { spec: { sleep: null } });
  await changeModel({ serving: { gate: { promotion: 'Manual' } } });
  // With the opposite labels, every site finds a later version better.
  for (const [seed, name] of FLOCK.entries()) {
    const rows = loans(seed, 600, ({ outcome }) => ({ outcome: outcome === 'late' ? 'repaid' : 'late' }));
    await send(name, rows);
  }
  const { best } = await endAfter(newest!.age);
  const { status } = await modelWhere(
    'loans',
    'to hold it back',
    (one) => one.status?.heldBack?.comparison && one.status.heldBack.cid === best.cid,
  );
  expect(status!.servedVersion!.age, `the last version of the first files is ${newest!.age}`).toBe(served!.age);
  expect(status!.heldBack!.comparison!.served).toEqual(versions!.find(({ cid }) => cid === served!.cid)!.lead);
  await replaceAll();
  expect(await predict()).toContain(served!.cid);
  await shell('murmur promote loans');
  expect(await predict()).toContain(best.cid);
});
