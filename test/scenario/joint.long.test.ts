/** Runs the commands of docs/guides/joint-networks.md, as they are written there, on three embedded clusters. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { readFile, symlink, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { gunzipSync } from 'node:zlib';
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

/** The commands below a heading of the guide, such as `west$ murmur network status`. */
function commandsOf(heading: string): readonly string[] {
  const sections = readFileSync('docs/guides/joint-networks.md', 'utf8').split(/^#+ /m);
  const lines = sections.find((text) => text.startsWith(`${heading}\n`))?.match(/^\w+\$ murmur .*$/gm) ?? [];
  expect(lines, heading).not.toEqual([]);
  return lines.map((line) => line.replace(/3040[12]$/, (port) => String(ports[port])));
}

async function runLine(line: string): Promise<string> {
  const [prompt = '', , ...words] = line.split(' ');
  const owner = prompt.slice(0, -1) as Owner;
  if (words[1] === 'approve') {
    await eventually(`the proposal to reach ${owner}`, 90, async () => (await statusOf(owner))?.pendingCount === 1);
  }
  const env = { ...home.env, KUBECONFIG: inCache(`kubeconfig-joint-${owner}`) };
  return (await run(process.execPath, [resolve('src/cli/main.ts'), ...words], { cwd: home.folder, env })).stdout;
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

/**
 * Waits for a new version with the votes of exactly these owners, at a height that only the changed model has. An owner that returns delays the
 * rounds by two minutes.
 */
async function certifying(owners: readonly Owner[]): Promise<void> {
  const statuses = await Promise.all(owners.map(async (owner) => (await modelOf(owner)).status));
  const before = Math.max(...statuses.flatMap((status) => [status?.updates ?? 0, status?.version?.age ?? 0]));
  for (const owner of owners) {
    await eventually(`a new version for ${owner}`, 240, async () => {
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

/** Starts the cluster of an owner, whose validators have every third row of the digits. */
async function start(owner: Owner, remainder: number): Promise<void> {
  const rows = gunzipSync(await readFile('data/digits.csv.gz'))
    .toString()
    .trim()
    .split('\n');
  const data = { 'data.csv': rows.filter((_, at) => (at + 1) % 3 === remainder).join('\n') };
  const map = JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'rows' }, data });
  const validators = await readFile('manifests/joint/validators.yaml', 'utf8');
  await writeFile(join(home.folder, `${owner}.yaml`), `${map}\n---\n${validators}`);
  await runLine(`${owner}$ murmur up --cluster embedded --name joint-${owner} --manifest ${owner}.yaml`);
  const config = await loadKubeConfig({ kubeconfig: inCache(`kubeconfig-joint-${owner}`) }, { env: {}, folder: '/' });
  clients.set(owner, Client.from(config));
}

const forAll = (words: string) =>
  Promise.all(OWNERS.map((owner) => runLine(`${owner}$ murmur ${words} --name joint-${owner}`)));

beforeAll(async () => {
  home = await Home.make();
  ports = { 30401: await freePort(30_500), 30402: await freePort(31_500) };
  await symlink(resolve('manifests'), join(home.folder, 'manifests'));
});
afterAll(async () => {
  for (const client of clients.values()) await client.close();
  await forAll('down --cluster embedded --yes');
  await home.remove();
});

test('three owners learn more together than alone, and change their agreement without restarts', async () => {
  await Promise.all(OWNERS.map(start));
  for (const line of commandsOf('The first agreement')) await runLine(line);
  for (const owner of ['north', 'south'])
    await runLine(`${owner}$ murmur network join ${OWNERS.map((one) => `signed-${one}.json`).join(' ')}`);
  await forAll('up --manifest manifests/joint/local.yaml');
  await eventually('all owners to have learned more together than alone', 300, async () => {
    const status = await runLine('west$ murmur network status');
    const gains = [...status.matchAll(/accuracy ([\d.]+) \(alone ([\d.]+)\)/g)].map(
      ([, a, b]) => Number(a) - Number(b),
    );
    return gains.length === 3 && gains.reduce((sum, gain) => sum + gain) > 0;
  });
  const pods = await Promise.all(OWNERS.map(podsOf));

  const manifest = await readFile('manifests/joint/digits.yaml', 'utf8');
  const endless = manifest.replace('learning:', 'learning:\n    earlyStopping: { enabled: false }');
  await writeFile(join(home.folder, 'changed.yaml'), endless.replace('everyAge: 500', 'everyAge: 130'));
  await agree('Models');

  await agree('Addresses and keys');
  await certifying(OWNERS);

  // A removal takes effect after 30 s, which the test uses.
  await agree('Removing an owner', ['north', 'south'], blockAndUndo);
  await certifying(['north', 'south']);
  expect((await modelOf('south')).spec).toMatchObject({ versions: { everyAge: 130 }, learning: { baseline: true } });

  await eventually(
    'west to have left',
    90,
    async () => condition({ status: await statusOf('west') }, 'Agreed').reason === 'NotInAgreement',
  );

  await agree('Adding an owner');
  await certifying(OWNERS);
  expect(await Promise.all(OWNERS.map(podsOf))).toEqual(pods);
});
