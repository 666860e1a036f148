/**
 * Publishes a release to a registry on loopback, and installs from it alone. Of the steps of release.yml, `image` is replaced by
 * tools/image.sh, since its builder and its scanner are images of a public registry. Attestations and `gh release` need GitHub.
 */
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { numpyPython } from '../../code/python.ts';
import { Cluster, command, eventually, OPERATOR } from '../../e2e/cluster.ts';
import { Folder } from '../../package/folder.ts';
import { patient } from '../../time-limits.ts';
import { reachFromNode, startRegistry } from './registry.ts';

const CLUSTER = 'murmuration-rehearsal';
const { version } = JSON.parse(await readFile('package.json', 'utf8')) as { version: string };
const WAIT = `--timeout=${Math.ceil(patient(600_000) / 1000)}s`;

const stack = new AsyncDisposableStack();
/** The user's folder, outside the checkout. `release/` in it has the files of the release. */
let folder: Folder;
let cluster: Cluster;
let registry: string;
/** What the workflow would have attested. */
let digest: string;

const tool = async (name: string, ...words: readonly string[]): Promise<string> =>
  (await command(`tools/${name}.sh`, words)).trim();
const released = (file: string): string => join(folder.path, 'release', file);
const packaged = (file: string): string => join(folder.path, 'node_modules/murmuration', file);
const murmur = (...words: readonly string[]): Promise<string> =>
  folder.printed('npx', '--no', '--', 'murmur', ...words, '--kubeconfig', cluster.kubeconfig);
const helm = async (...words: readonly string[]): Promise<string> =>
  folder.printed(await tool('get', 'helm'), ...words, '-n', 'murmuration-system', '--kubeconfig', cluster.kubeconfig);

/** Sets the variables of release.yml. Logins are stored in the temporary folder. */
async function actAsWorkflow(programs: string): Promise<void> {
  const docker = join(folder.path, 'docker');
  await mkdir(docker);
  await writeFile(join(docker, 'config.json'), JSON.stringify({ cliPluginsExtraDirs: [programs] }));
  const variables = {
    TAG: `v${version}`,
    REGISTRY: registry,
    REGISTRY_USER: 'maintainer',
    REGISTRY_PASSWORD: 'any',
    DOCKER_CONFIG: docker,
    HELM_REGISTRY_CONFIG: join(folder.path, 'helm.json'),
  };
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  stack.defer(() => void vi.unstubAllEnvs());
}

async function publish(image: string): Promise<void> {
  await tool('release', 'check');
  const arch = process.arch === 'x64' ? 'amd64' : process.arch;
  const part = `${registry}/murmuration:${version}-${arch}`;
  await tool('image', 'push', image, part);
  await command('docker', ['image', 'rm', part]);
  digest = /^digest=(sha256:\w{64})$/m.exec(await tool('release', 'join', 'murmuration', arch))![1]!;
  await tool('release', 'files', released(''));
  await tool('release', 'chart', released(''));
}

async function createCluster(port: number, image: string): Promise<void> {
  // A run that was killed has left its cluster.
  await tool('cluster', 'delete', CLUSTER);
  stack.defer(async () => void (await tool('cluster', 'delete', CLUSTER)));
  cluster = new Cluster((await command('env', ['KIND_NODES=1', 'tools/cluster.sh', 'create', CLUSTER])).trim());
  await reachFromNode(stack, { port, node: `${CLUSTER}-control-plane`, image, folder: folder.path });
}

beforeAll(async () => {
  folder = stack.use(await Folder.make());
  const [programs, image] = [await tool('rehearsal'), await tool('image', 'tag')];
  await tool('image', 'build', 'murmuration', image);
  const port = await startRegistry(stack, join(programs, 'docker-registry'), folder.path);
  registry = `localhost:${port}/team`;
  await actAsWorkflow(programs);
  const results = await Promise.allSettled([
    publish(image).then(() => folder.install(released(`murmuration-${version}.tgz`))),
    createCluster(port, image),
  ]);
  for (const result of results) if (result.status === 'rejected') throw result.reason;
}, patient(2_400_000));
afterAll(() => stack.disposeAsync());

/** Applies the manifest of the npm package, and asks the trained model with the program of that package. */
async function trains(): Promise<void> {
  await cluster.system.kubectl('rollout', 'status', 'deployment/murmuration', WAIT);
  await cluster.kubectl('apply', '-f', packaged('manifests/validator.yaml'));
  await cluster.kubectl('wait', 'mdl/digits', '--for=condition=Converged', WAIT);
  await cluster.kubectl('wait', 'mdl/digits', '--for=condition=Ready', WAIT);
  expect(await murmur('predict', 'digits', '--file', 'samples/seven.json')).toMatch(/^1 +7 /m);
  const pods = [...(await cluster.system.list('pods', OPERATOR)), ...(await cluster.list('pods'))];
  const running = pods.map(({ status }) => status.containerStatuses[0].imageID);
  expect(running).toEqual(Array(2 + 4).fill(`${registry}/murmuration@${digest}`));
}

describe('a release', () => {
  it('has these files', async () => {
    expect((await readdir(released(''))).sort()).toEqual([
      'install.yaml',
      `murmuration-${version}-py3-none-any.whl`,
      `murmuration-${version}.cdx.json`,
      `murmuration-${version}.tgz`,
      `murmuration-chart-${version}.tgz`,
    ]);
  });

  it('trains with the chart from the registry, without any value', async () => {
    const chart = `oci://${registry}/charts/murmuration`;
    await helm('install', 'murmuration', chart, '--version', version, '--create-namespace', '--plain-http');
    await trains();
  });

  it('has the licences in the image that the node has pulled', async () => {
    const read = (file: string): Promise<string> =>
      cluster.system.kubectl(
        ...['exec', 'deployment/murmuration', '--', 'node', '-e'],
        ...['process.stdout.write(fs.readFileSync(process.argv[1]))', file],
      );
    for (const file of ['LICENSE', 'NOTICE']) expect(await read(`/app/${file}`)).toBe(await readFile(file, 'utf8'));
    const others = {
      'licenses/node/LICENSE': 'Node.js is licensed',
      'licenses/onnxruntime/LICENSE': 'Microsoft',
      'licenses/onnxruntime/ThirdPartyNotices.txt': 'protobuf',
      'doc/libc6/copyright': 'GNU C Library',
      'common-licenses/Apache-2.0': 'Apache License',
    };
    for (const [file, words] of Object.entries(others)) expect(await read(`/usr/share/${file}`)).toContain(words);
  });

  it('trains with install.yaml, after all of the chart is removed', async () => {
    await cluster.kubectl('delete', 'net,mdl,ms', '--all', WAIT);
    await cluster.kubectl('delete', 'vf,vn', '--all', WAIT);
    await eventually('the end of the validators', 300, async () => (await cluster.list('pods,pvc')).length === 0);
    await helm('uninstall', 'murmuration');
    await cluster.kubectl('delete', 'crd', '-l', 'app.kubernetes.io/name=murmuration', WAIT);
    await cluster.kubectl('delete', 'namespace', 'murmuration-system', WAIT);

    // Without a namespace, since the file has objects of two.
    const apply = ['apply', '--server-side', '-f', released('install.yaml')];
    await folder.printed(await tool('get', 'kubectl'), ...apply, '--kubeconfig', cluster.kubeconfig);
    expect(await cluster.list('validatingadmissionpolicybindings')).not.toEqual([]);
    await trains();
  });

  it('has a wheel with the licence, which trains in a new environment', async () => {
    const python = join(folder.path, 'venv/bin/python');
    await folder.printed(await numpyPython(), '-m', 'venv', '--without-pip', 'venv');
    const wheel = released(`murmuration-${version}-py3-none-any.whl`);
    await folder.printed(await numpyPython(), '-m', 'pip', '--python', python, 'install', '--no-compile', wheel);
    const list = 'from importlib.metadata import files; print(*(file.name for file in files("murmuration")))';
    expect((await folder.printed(python, '-I', '-c', list)).split(/\s/)).toEqual(
      expect.arrayContaining(['LICENSE', 'NOTICE', 'py.typed']),
    );
    const { err } = await folder.run(python, '-I', packaged('samples/code/numpy/train.py'));
    expect(err).toMatch(/round 15 +loss 0\.0/);
  });
});
