/** Runs `make joint`, and then the further commands of docs/guides/joint-networks.md, as they are written there, on its clusters. */
import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { loadKubeConfig } from '../../src/client/cluster/find-kubeconfig.ts';
import { Client, Pod } from '../../src/lib/kube/index.ts';
import { Model, Network } from '../../src/operator/kinds.ts';
import { condition, eventually, freePort, Home } from './cluster.ts';

const run = promisify(execFile);
const OWNERS = ['north', 'south', 'west'] as const;
type Owner = (typeof OWNERS)[number];

let home: Home;
/** The ports that the guide names, and those that we use instead. */
let ports: Readonly<Record<string, number>>;
const clients = new Map<Owner, Client>();

const inCache = (name: string): string => join(home.folder, 'cache', name);
const make = (target: string) =>
  run('make', [target, `JOINT_PORTS=${Object.values(ports).join(' ')}`], { env: home.env });

/** The commands below a heading of the guide, such as `west$ murmur network status`. */
function commandsOf(heading: string): readonly string[] {
  const sections = readFileSync('docs/guides/joint-networks.md', 'utf8').split(/^#+ /m);
  const lines = sections.find((text) => text.startsWith(`${heading}\n`))?.match(/^\w+\$ murmur .*$/gm) ?? [];
  expect(lines, heading).not.toEqual([]);
  return lines.map((line) => line.replace(/3040[12]$/, (port) => String(ports[port])));
}

async function runLine(line: string): Promise<void> {
  const [prompt = '', , ...words] = line.split(' ');
  const owner = prompt.slice(0, -1) as Owner;
  if (words[1] === 'approve') {
    await eventually(`the proposal to reach ${owner}`, 90, async () => (await statusOf(owner))?.pendingCount === 1);
  }
  const env = { ...home.env, KUBECONFIG: inCache(`kubeconfig-joint-${owner}`) };
  await run(process.execPath, [resolve('src/cli/main.ts'), ...words], { cwd: inCache('joint'), env });
}

const statusOf = async (owner: Owner) =>
  (await clients.get(owner)!.get(Network, { namespace: 'default', name: 'post' })).status;
const modelOf = (owner: Owner) => clients.get(owner)!.get(Model, { namespace: 'default', name: 'digits' });

/** Follows a section of the guide, and waits until its agreement is in force for these owners. */
async function agree(
  heading: string,
  owners: readonly Owner[] = OWNERS,
  meanwhile?: () => Promise<void>,
): Promise<void> {
  const before = (await statusOf('north'))!.agreement!.number;
  for (const line of commandsOf(heading)) await runLine(line);
  await meanwhile?.();
  for (const owner of owners) {
    await eventually(`the successor to be in force for ${owner}`, 90, async () => {
      const status = await statusOf(owner);
      return status?.agreement?.number === before + 1 && status.owners?.length === owners.length;
    });
  }
}

/** Waits for a new version with the votes of exactly these owners, at a height that only the changed model has. */
async function certifying(owners: readonly Owner[]): Promise<void> {
  const statuses = await Promise.all(owners.map(async (owner) => (await modelOf(owner)).status));
  const before = Math.max(...statuses.flatMap((status) => [status?.updates ?? 0, status?.version?.age ?? 0]));
  for (const owner of owners) {
    await eventually(`a new version for ${owner}`, 120, async () => {
      const { age = 0, certifiedBy } = (await modelOf(owner)).status?.version ?? {};
      return age > before && age % 500 !== 0 && certifiedBy === `${owners.length} of ${owners.length}`;
    });
  }
}

async function blockAndUndo(): Promise<void> {
  const [block = '', undo = ''] = commandsOf('Blocking an owner');
  const seatsOfNorth = async () => (await statusOf('south'))?.owners?.find(({ name }) => name === 'north')?.connected;
  await eventually('north to have all signatures', 90, async () => (await statusOf('north'))?.pendingCount === 0);
  await eventually('south to be connected to north', 90, async () => (await seatsOfNorth()) === 1);
  await runLine(block);
  await eventually('south to lose its connection to north', 90, async () => (await seatsOfNorth()) === 0);
  await runLine(undo);
  await eventually('south to be connected again', 90, async () => (await seatsOfNorth()) === 1);
}

const podsOf = async (owner: Owner) =>
  (await clients.get(owner)!.list(Pod, { namespace: 'default' })).items.map(({ metadata, status }) => ({
    uid: metadata.uid,
    restarts: status?.containerStatuses?.map(({ restartCount }) => restartCount),
  }));

beforeAll(async () => {
  home = await Home.make();
  ports = { 30401: await freePort(30_500), 30402: await freePort(31_500) };
});
afterAll(async () => {
  for (const client of clients.values()) await client.close();
  await make('down');
  const left = OWNERS.filter((owner) => existsSync(inCache(`embedded-joint-${owner}`)));
  await home.remove();
  expect(left).toEqual([]);
});

test('three owners learn more together than alone, and change their agreement without restarts', async () => {
  const { stdout, stderr } = await make('joint');
  for (const line of commandsOf('The first agreement')) expect(stderr).toContain(line);
  const gains = [...stdout.matchAll(/accuracy ([\d.]+) \(alone ([\d.]+)\)/g)].map(([, a, b]) => Number(a) - Number(b));
  expect(gains, stdout).toHaveLength(3);
  expect(
    gains.reduce((sum, gain) => sum + gain),
    stdout,
  ).toBeGreaterThan(0);
  for (const owner of OWNERS) {
    const config = await loadKubeConfig({ kubeconfig: inCache(`kubeconfig-joint-${owner}`) }, { env: {}, folder: '/' });
    clients.set(owner, Client.from(config));
  }
  const pods = await Promise.all(OWNERS.map(podsOf));

  const manifest = await readFile('manifests/joint/digits.yaml', 'utf8');
  await writeFile(inCache('joint/changed.yaml'), manifest.replace('everyAge: 500', 'everyAge: 130'));
  await agree('Models');

  await agree('Addresses and keys');
  await certifying(OWNERS);
  expect((await make('joint')).stdout, 'a second run').toContain('agreement 3');

  // A removal takes effect after 30 s, which the test uses.
  await agree('Removing an owner', ['north', 'south'], blockAndUndo);
  await certifying(['north', 'south']);
  expect((await modelOf('south')).spec).toMatchObject({ versions: { everyAge: 130 }, learning: { baseline: true } });

  await eventually(
    'west to have left',
    90,
    async () => condition({ status: await statusOf('west') }, 'Agreed').reason === 'NotInAgreement',
  );
  expect((await make('joint')).stderr, 'a run without west').toContain('west has left the network');

  await agree('Adding an owner');
  await certifying(OWNERS);
  expect(await Promise.all(OWNERS.map(podsOf))).toEqual(pods);
});
