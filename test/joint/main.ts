import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { gunzipSync } from 'node:zlib';
import { imageValues } from '../../src/cli/up/helm-steps.ts';
import { Cluster, command, eventually } from '../e2e/cluster.ts';

const NAME = 'murmuration-joint';
const OWNERS = ['north', 'south'];
const FIRST_NODE_PORT = 30_401;
/** Height that both owners must have certified, and their accuracy by then. */
const MIN_AGE = 2000;
const MIN_ACCURACY = 0.9;

const HELP = `Checks a joint network on a kind cluster. Needs Go, and Docker or root on Debian.

    npm run test:joint

Two releases of the chart, each with its own authority key, namespace and rows, sign an agreement. Their seats have node ports, and
NetworkPolicies close their other ports. Both must learn, and certify versions that need the votes of both.
The kind cluster "${NAME}" is deleted at the end; KEEP=1 keeps it.`;

if (parseArgs({ options: { help: { type: 'boolean', default: false } } }).values.help) {
  console.log(HELP);
  process.exit(0);
}

const tool = async (script: string, ...words: string[]): Promise<string> =>
  (await command('bash', [`tools/${script}.sh`, ...words])).trim();

const folder = await mkdtemp(join(tmpdir(), `${NAME}-`));
const file = (name: string): string => join(folder, `${name}.json`);
try {
  await tool('docker', 'start');
  const image = await tool('image', 'tag');
  await tool('image', 'build', 'murmuration', image);
  const cluster = new Cluster(await tool('cluster', 'create', NAME));
  await tool('image', 'load', image, NAME);
  const owners = OWNERS.map((owner) => cluster.in(owner));
  for (const [index, owner] of owners.entries()) await install(owner, index, image);
  await agree(owners);
  for (const owner of owners) console.log(await learned(owner));
} finally {
  await rm(folder, { recursive: true });
  if (process.env.KEEP !== '1') await tool('cluster', 'delete', NAME);
}

/** Installs a release that manages only the owner's namespace, and a validator with a part of the digits. */
async function install(owner: Cluster, index: number, image: string): Promise<void> {
  const { kubeconfig, namespace } = owner;
  await owner.ensureNamespace();
  const values = { ...imageValues(image), replicas: 1, watchNamespaces: `{${namespace}}`, 'crds.install': index === 0 };
  await command(await tool('get', 'helm'), [
    ...['upgrade', '--install', namespace, 'charts/murmuration', '--kubeconfig', kubeconfig, '--wait'],
    ...['--namespace', `${namespace}-system`, '--create-namespace'],
    ...Object.entries(values).flatMap(([path, value]) => ['--set', `${path}=${value}`]),
  ]);
  const rows = gunzipSync(await readFile(new URL('../../data/digits.csv.gz', import.meta.url)))
    .toString()
    .split('\n')
    .filter((_, row) => row % OWNERS.length === index);
  const data = { 'data.csv': rows.join('\n') };
  await owner.apply(JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'rows' }, data }));
  await owner.kubectl('apply', '-f', 'manifests/joint/validators.yaml');
  await eventually(`the validator of ${namespace} to be ready`, 240, async () => {
    return (await owner.status('flock-0')).charterSeq > 0;
  });
}

function network({ kubeconfig, namespace }: Cluster, ...words: string[]): Promise<string> {
  const flags = ['--kubeconfig', kubeconfig, '--namespace', namespace];
  return command(process.execPath, ['src/cli/main.ts', 'network', ...words, ...flags]);
}

async function agree(owners: readonly Cluster[]): Promise<void> {
  const [first] = owners as [Cluster];
  // The control plane runs no validator, so connections have to pass its node port.
  const { addresses } = (await first.get('node', `${NAME}-control-plane`))!.status;
  const host = addresses.find(({ type }: { type: string }) => type === 'InternalIP').address;
  for (const [index, owner] of owners.entries()) {
    const seat = ['--expose', 'NodePort', '--address', `flock-0=${host}:${FIRST_NODE_PORT + index}`];
    await network(owner, 'init', 'post', '--owner', owner.namespace, ...seat, '--out', file(owner.namespace));
  }
  await network(first, 'propose', ...OWNERS.map(file), '--model', 'manifests/joint/digits.yaml', '--out', file('post'));
  for (const owner of owners) await network(owner, 'sign', file('post'), '--yes');
  for (const owner of owners) await network(owner, 'join', file('post'));
}

/** Waits for a version with the votes of both owners, and returns what this owner sees. */
async function learned(owner: Cluster): Promise<string> {
  await eventually(`${owner.namespace} to have a version that both certified`, 300, async () => {
    const { version } = (await owner.get('model', 'digits'))!.status;
    const [model] = (await owner.status('flock-0')).models;
    return version.age >= MIN_AGE && version.certifiedBy === '2 of 2' && model!.accuracy! >= MIN_ACCURACY;
  });
  return network(owner, 'status');
}
