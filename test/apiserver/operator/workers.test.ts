/** The owner's commands against an operator, with scripted validators. Each test goes on from the one before. */
import { mkdtemp, readFile, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { run } from '../../../src/cli/run.ts';
import { ConfigMap, Service } from '../../../src/lib/kube/index.ts';
import { parseIdentity, parseWorkerInvitation } from '../../../src/network/membership/index.ts';
import { peerIdSuffix, type WorkersReport } from '../../../src/network/overlay/index.ts';
import { Model } from '../../../src/operator/kinds.ts';
import { fakeIo } from '../../unit/cli/fake-io.ts';
import { fleet, model, type Stage, setStage, untilSettled } from './stage.ts';

const guide = await readFile('docs/guides/workers.md', 'utf8');
const inGuide = (verb: string): string => guide.match(new RegExp(`^murmur (worker ${verb}.*)`, 'm'))![1]!;

let stage: Stage;
let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'workers-'));
  stage = await setStage();
  await stage.apply(model('digits'));
  await stage.apply(fleet('flock', 1));
  await untilSettled(stage, 'flock', 1);
});
afterAll(async () => {
  await stage.end();
  await rm(folder, { recursive: true });
});

async function murmur(line: string): Promise<string> {
  const io = fakeIo({ folder, now: Date.now, wait: () => setTimeout(50) });
  const code = await run([...line.split(' '), '--kubeconfig', stage.api.kubeconfig, '-n', stage.namespace], io);
  return `${code}: ${io.written.out()}${io.written.err()}`;
}

const overlay = () => stage.overlays.of(`${stage.namespace}/default`)!;
const chartered = () => overlay().charter!.models[0]!;

/** From now on, each report of the validator has this. */
function report(workers: WorkersReport): void {
  stage.kubelet.onRunning = () =>
    overlay().report('flock-0', {
      models: [{ uid: chartered().uid, age: 70, loss: 1, accuracy: 1, divergence: 0, workers }],
    });
}

it.each([
  ['', /^1: .*all training rows.*add --enable/s],
  [' --enable --name Jane', /^2: .*not a valid name/],
  [' --enable --address fleet.example', /^2: .*not a host and a port/],
  [' --enable --for 99999999999d', /^2: .*too long/],
  [' --enable --expose NodePort --address fleet.example:80', /^2: .*30000 to 32767/],
])('changes nothing for invite%s', async (flags, says) => {
  expect(await murmur(`worker invite digits --out a.json${flags}`)).toMatch(says);
  expect((await stage.get(Model, 'digits'))?.metadata.generation).toBe(1);
  expect(await stage.get(ConfigMap, 'digits.worker.a')).toBeUndefined();
});

it('writes an invitation whose key is in the charter, but is no member', async () => {
  const { members } = overlay().charter!;
  const said = await murmur(`${inGuide('invite')} --expose NodePort --address fleet.example:30494`);
  expect(said).toMatch(/^0: .*all training rows/s);
  const file = join(folder, 'laptop.json');
  const { identity, addresses, hosts, until } = parseWorkerInvitation(await readFile(file, 'utf8'));
  expect((await stat(file)).mode & 0o777).toBe(0o600);
  expect(addresses).toEqual(['/dns/fleet.example/tcp/30494']);
  expect(hosts).toEqual([members.find(({ name }) => name === 'flock-0')?.peerId]);
  expect(await stage.until('it is published', async () => chartered().workers)).toEqual([
    { name: 'laptop', peerId: parseIdentity(identity).peerId, notAfter: until.getTime() / 1000 },
  ]);
  expect(overlay().charter?.members).toEqual(members);
  expect((await stage.get(Service, 'digits-workers'))?.spec).toMatchObject({
    selector: { 'murmuration.dev/node': 'flock-0' },
    ports: [{ targetPort: 4004, nodePort: 30_494 }],
  });
});

it('replaces neither a file nor a worker', async () => {
  expect(await murmur('worker invite digits --out laptop.json --name b')).toMatch(/^2: .*exists already/);
  expect(await murmur('worker invite digits --out b.json --name laptop')).toMatch(/^2: .*has a worker laptop/);
});

it('takes an invitation back if its file cannot be written', async () => {
  expect(await murmur('worker invite digits --out laptop.json/c.json')).toMatch(/^1: .*could not be written/);
  expect(await stage.get(ConfigMap, 'digits.worker.c')).toBeUndefined();
});

it('tells all validators and the owner of a dropped worker', async () => {
  const laptop = () => chartered().workers!.find(({ name }) => name === 'laptop')!;
  const key = peerIdSuffix(laptop().peerId);
  const peer = { key, state: 'dropped', reason: 'replay', tasks: 7, rows: 70, late: 0, replays: 4 } as const;
  const workers = { connected: 0, working: 0, tasks: 7, rows: 70, replays: 4, dropped: [key], peers: [peer] };
  report(workers);
  await stage.until('the charter says so', async () => laptop().dropped);
  await stage.until(
    'the status says so',
    async () => (await stage.get(Model, 'digits'))?.status?.workers?.dropped === 1,
  );
  expect(await murmur(inGuide('list'))).toMatch(/laptop +dropped +7 +70 .*differed from its replay/s);
  expect(await murmur('status')).toContain('1 dropped  (7 tasks, 4 replays, host flock-0)');
});

it('says why the host cannot use another worker', async () => {
  const workers = {
    connected: 0,
    working: 0,
    tasks: 0,
    rows: 0,
    replays: 0,
    dropped: [],
    peers: [],
    problem: 'Raise its memory.',
  };
  report(workers);
  await stage.until('the status says so', async () => (await murmur('status')).includes('CannotHost'));
  expect(await murmur('worker invite digits --out d.json')).toMatch(/^1: .*flock-0: Raise its memory/s);
});

it('takes a revoked worker out of the charter, also then', async () => {
  expect(await murmur('worker revoke digits lapdog')).toMatch(/^2: .*one of: laptop/s);
  expect(await murmur(inGuide('revoke'))).toMatch(/^0: Revoked/);
  await stage.until('it is out', async () => chartered().workers === undefined);
});

it('removes Service and status when the Model opts out', async () => {
  await stage.client.patch(
    Model,
    stage.key('digits'),
    { spec: { learning: { workers: null } } },
    { fieldManager: 'person' },
  );
  await stage.until(
    'the status has no trace',
    async () => !/"workers"|WorkersReady/.test(JSON.stringify((await stage.get(Model, 'digits'))?.status)),
  );
  expect(await stage.get(Service, 'digits-workers')).toBeUndefined();
});
