import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isDeepStrictEqual, parseArgs } from 'node:util';
import { onMachine } from '../../bench/replication/list-chunks.ts';
import { Cluster, command, condition, eventually } from '../e2e/cluster.ts';
import { sleepAndWake } from './sleep.ts';
import { WAYS, type Way } from './ways.ts';

const NAME = 'murmuration-gpu';
const MACHINE = `${NAME}-worker`;
const GPUS = ['gpu-0', 'gpu-1'];
const VALIDATORS = ['anna', 'berta', 'clara'];

const HELP = `Checks on a kind cluster that each validator gets a GPU of its own, or says that none is free. Needs Go, but no GPU.

    npm run test:gpu

A program on one machine offers two GPUs that do not exist to the kubelet, as a device plugin and as a DRA driver. For each of both,
three validators ask for one GPU each. Two must get different ones, and the third must get that of the first one that is deleted.
Then fleets with sleep must give their GPUs back, and wake for a new export and for requests.
The kind cluster "${NAME}" is deleted at the end; KEEP=1 keeps it for the next run.`;

if (parseArgs({ options: { help: { type: 'boolean', default: false } } }).values.help) {
  console.log(HELP);
  process.exit(0);
}

try {
  const up = ['up', '--cluster', 'kind', '--name', NAME, '--manifest', 'test/gpu/device-class.yaml'];
  await command(process.execPath, ['src/cli/main.ts', ...up]);
  const kubeconfig = (await command('bash', ['tools/cluster.sh', 'create', NAME])).trim();
  const cluster = new Cluster(kubeconfig);
  await offer(cluster);
  for (const way of WAYS) {
    await share(cluster.in(way.namespace), way);
    console.log(
      `${way.name}: two validators had a GPU each, and the third one got that of the first one that was deleted`,
    );
  }
  await sleepAndWake(cluster, kubeconfig);
  console.log('sleep: fleets gave their GPUs back, and woke for a new export, for one request and for fifty');
} finally {
  if (process.env.KEEP !== '1') await command('bash', ['tools/cluster.sh', 'delete', NAME]);
}

/** Starts the program that offers GPUs on one machine. */
async function offer(cluster: Cluster): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'murmuration-gpu-'));
  const program = join(folder, 'fake-gpus');
  try {
    // In the module of the cluster's own programs, which has the same libraries, and with the flags of tools/compile.sh.
    const flags = ['-trimpath', '-buildvcs=false', '-gcflags=all=-dwarf=false', '-ldflags=-s -w'];
    const source = new URL('fake-gpus.go', import.meta.url).pathname;
    await command('env', ['CGO_ENABLED=0', 'go', 'build', '-C', 'tools/go', ...flags, '-o', program, source]);
    await onMachine(MACHINE, 'pkill fake-gpus || true');
    await command('docker', ['cp', program, `${MACHINE}:/usr/local/bin/fake-gpus`]);
  } finally {
    await rm(folder, { recursive: true });
  }
  await command('docker', ['exec', '--detach', MACHINE, 'fake-gpus', ...GPUS]);
  await cluster.apply(
    JSON.stringify({
      apiVersion: 'resource.k8s.io/v1',
      kind: 'ResourceSlice',
      metadata: { name: MACHINE },
      spec: {
        driver: 'gpu.nvidia.com',
        nodeName: MACHINE,
        pool: { name: MACHINE, generation: 1, resourceSliceCount: 1 },
        devices: GPUS.map((name) => ({ name })),
      },
    }),
  );
  await eventually('the kubelet to offer the GPUs', 60, async () => {
    return (await cluster.get('node', MACHINE))?.status.allocatable['nvidia.com/gpu'] === String(GPUS.length);
  });
}

/** Has three validators share two GPUs. */
async function share(cluster: Cluster, { gpu, objects, gpuOf }: Way): Promise<void> {
  await cluster.ensureNamespace();
  const nodes = VALIDATORS.map((name) => ({
    apiVersion: 'murmuration.dev/v1alpha1',
    kind: 'ValidatorNode',
    metadata: { name },
    spec: { resources: { requests: { cpu: '50m', memory: '192Mi' }, gpu }, storage: { size: '128Mi' } },
  }));
  await cluster.apply(JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [...objects, ...nodes] }));
  const running = async (name: string): Promise<boolean> =>
    (await cluster.get('pod', name))?.status.phase === 'Running';
  const waiting = await eventually('one validator to say that no GPU is free, and the others to run', 180, async () => {
    const reasons = await Promise.all(
      VALIDATORS.map(async (name) => condition(await cluster.get('vn', name), 'PodReady').reason),
    );
    const [without, ...more] = VALIDATORS.filter((_, at) => reasons[at] === 'NoGpuFree');
    if (without === undefined || more.length > 0) return undefined;
    const others = await Promise.all(VALIDATORS.filter((name) => name !== without).map(running));
    return others.every(Boolean) && without;
  });
  const [first = '', second = ''] = VALIDATORS.filter((name) => name !== waiting);
  const [freed, kept] = [await gpuOf(cluster, first), await gpuOf(cluster, second)];
  if (!isDeepStrictEqual([freed, kept].sort(), GPUS))
    throw new Error(`${first} has ${freed}, and ${second} has ${kept}`);
  await cluster.kubectl('delete', 'vn', first, '--timeout=120s');
  await eventually(`${waiting} to run`, 180, () => running(waiting));
  const got = await gpuOf(cluster, waiting);
  if (got !== freed) throw new Error(`${waiting} has ${got}, but ${freed} was freed`);
  await cluster.kubectl('delete', 'vn', '--all', '--timeout=120s');
}
