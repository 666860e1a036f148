/** Four owners with clusters of their own, of which only the hub has an address. The tests build on each other. */
import { execFileSync } from 'node:child_process';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { API_VERSION } from '../../../src/api/index.ts';
import { listedKinds } from '../../../src/client/cluster/list.ts';
import { numpyPython } from '../../code/python.ts';
import { eventually, freePort, Home } from '../cluster.ts';

const MORE_ROUNDS = 'network experiment --from regions --set code.rounds=8';
const SCRIPT = 'test/scenario/code/regions.py';
const [FOUNDERS, ALL] = [
  ['hub', 'east', 'west'],
  ['hub', 'east', 'west', 'late'],
];
const homes = new Map<string, Home>();
let python: string;

/** The files that owners would send each other are all in the folder of the hub. */
const path = (file: string): string => join(homes.get('hub')!.folder, file);
/** Runs a command of an owner, in which `@name` stands for such a file. */
const run = (owner: string, line: string) =>
  homes.get(owner)!.done(...line.split(' ').map((word) => (word.startsWith('@') ? path(word.slice(1)) : word)));
const json = async (owner: string, line: string) => JSON.parse((await run(owner, `${line} -o json`)).out);
const modelOf = (owner: string) => homes.get(owner)!.find(listedKinds.models, 'regions');
const train = (owner: string) => run(owner, `train @${owner}/regions.py --name regions --timeout 90s`);

const write = (kind: string, name: string, spec: object) =>
  writeFile(path(`${name}.yaml`), JSON.stringify({ apiVersion: API_VERSION, kind, metadata: { name }, spec }));
const writeModel = (rounds: number, learning: object = { commonRounds: {} }) =>
  write('Model', 'regions', {
    code: { rounds, tensors: { shapes: { w: [3, 3] } } },
    data: { partition: 'own', minRows: 5 },
    learning,
  });

async function seat(owner: string, flags = ''): Promise<void> {
  await run(owner, 'up --cluster embedded --manifest @flock.yaml');
  await run(owner, `network init study --owner ${owner} --out @${owner}.json${flags}`);
}

/** @param sites how many owners have taken part in each round */
async function expectFedAvg(owners: readonly string[], sites: readonly number[]): Promise<void> {
  const versions = new Set<string>();
  for (const owner of owners) {
    const folder = `pulled-${owner}-${owners.length}-${sites.length}`;
    await run(owner, `pull regions --out @${folder}`);
    const distance = execFileSync(python, [SCRIPT, path(`${folder}/model.safetensors`), ...sites.map(String)]);
    expect(Number.parseFloat(String(distance)), owner).toBeLessThan(1e-6);
    versions.add((await json(owner, `network verify @study.json @${folder}`)).version);
  }
  expect([...versions]).toEqual([expect.stringMatching(/^bafy/)]);
}

beforeAll(async () => {
  python = await numpyPython();
  for (const owner of ALL) homes.set(owner, await Home.make({ VIRTUAL_ENV: join(python, '../..') }));
  const script = await readFile(SCRIPT, 'utf8');
  for (const [site, owner] of ALL.entries()) {
    await mkdir(path(owner));
    await writeFile(path(`${owner}/regions.py`), script.replace('site=0', `site=${site}`));
  }
  await write('ValidatorFleet', 'flock', { replicas: 1, template: { spec: { network: 'study' } } });
});
afterAll(() => Promise.all([...homes.values()].map((home) => home.remove())));

test('two owners that only dial out agree on code with a third', async () => {
  const exposed = ` --expose NodePort --address flock-0=127.0.0.1:${await freePort(32_100)}`;
  await Promise.all([seat('hub', exposed), seat('east'), seat('west')]);
  const propose = 'network propose @hub.json @east.json @west.json --model @regions.yaml --out @study.json';
  await writeModel(4);
  await run('hub', propose);
  for (const owner of FOUNDERS) await run(owner, 'network sign @study.json --yes');
});

test('they get the weights of FedAvg through the hub, and see no problem', async () => {
  await Promise.all(
    FOUNDERS.map((owner) => run(owner, `network train @study.json @${owner}/regions.py --yes --timeout 90s`)),
  );
  await expectFedAvg(FOUNDERS, [3, 3, 3, 3]);
  const { out } = await run('east', 'network status');
  expect(out).toMatch(/^west +indirect/m);
  expect(out).not.toContain('west:');
  expect((await json('east', 'network status')).problems).toEqual([]);
});

test('an owner that is added after the last round gets the same version, even without code', async () => {
  await seat('late');
  await run('east', 'network propose @late.json --network study --out @study.json');
  for (const owner of ALL) await run(owner, 'network sign @study.json --yes');
  await run('hub', 'network join @study.json');
  await eventually('the final version', 90, async () => (await modelOf('late'))?.status?.bestVersion);
  await expectFedAvg(ALL, [3, 3, 3, 3]);
});

test('when it gives its code, it is told that its rows need more rounds', async () => {
  const before = (await modelOf('hub'))?.status?.bestVersion?.cid;
  const { out, err } = await train('late');
  expect((await modelOf('late'))?.status?.bestVersion?.cid).toBe(before);
  expect(out + err).toContain('More rounds need a new agreement');
  expect(out).toContain('More rounds are needed for your rows to count.');
  expect(out).toContain(`murmur ${MORE_ROUNDS}`);
});

test('more rounds are agreed through the hub, and the rows of all count in them', async () => {
  await Promise.all([
    run('late', `${MORE_ROUNDS} --yes`),
    ...FOUNDERS.map((owner) => run(owner, 'network experiment --yes')),
  ]);
  await run('hub', 'network status --out @study.json');
  await expectFedAvg(ALL, [3, 3, 3, 3, 4, 4, 4, 4]);
});
