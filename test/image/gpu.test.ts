/** The image murmuration-gpu in a container without a GPU. */
import { readFile } from 'node:fs/promises';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { command, condition, eventually } from '../e2e/cluster.ts';
import { gpuImage } from './gpu-image.ts';

const LIMITS = ['--read-only', '--tmpfs', '/tmp', '--cap-drop', 'ALL', '--network', 'none'];
const TENSORFLOW = '/app/node_modules/@tensorflow/tfjs-node-gpu/deps';

let image: string;
beforeAll(async () => {
  image = await gpuImage();
}, 3_600_000);

const run = (program: string, args: readonly string[], input?: string) =>
  command('docker', ['run', '--rm', '-i', ...LIMITS, '--entrypoint', program, image, ...args], input ?? '');
const shell = (script: string) => run('sh', ['-ec', script]);

test('loads the binding of TensorFlow, and every library of CUDA and Vulkan', async () => {
  const check = await readFile('tools/check-gpu-image.mjs', 'utf8');
  expect(await run('node', ['--input-type=module', '-'], check)).toMatch(/^ok +\S+tfjs-node-gpu\S+binding.node$/m);
  // These include the parts of cuDNN, which it loads only when a model needs them.
  const libraries = (await shell('ls /usr/local/cuda/lib')).trim().split('\n');
  expect(libraries).toContain('libcudnn_ops.so.9');
  const said = await run('node', ['--input-type=module', '-', ...libraries], check);
  for (const library of libraries) expect(said).toContain(`ok       ${library}\n`);
});

test('has the licences that NOTICE names, and one for each package of CUDA', async () => {
  const paths = (await readFile('NOTICE', 'utf8')).match(/(?<=^ {2})\/\S+$/gm) ?? [];
  expect(paths).toContain('/usr/share/licenses/node/LICENSE');
  const texts = ['Apache-2.0', 'MIT', 'MPL-2.0', 'LGPL-3', 'GPL-3'].map((name) => `/usr/share/common-licenses/${name}`);
  const debian = ['libc6', 'libstdc++6', 'dash', 'mesa-vulkan-drivers'].map(
    (name) => `/usr/share/doc/${name}/copyright`,
  );
  const all = [...paths, ...texts, ...debian, '/app/node_modules/@resvg/resvg-wasm/README'];
  expect(await shell(`for path in ${all.join(' ')}; do test -s $path || echo $path; done`)).toBe('');
  const files = await shell('ls -R /usr/local/cuda/licenses');
  const packages = (await readFile('Dockerfile', 'utf8')).match(/nvidia-[\w-]+(?===)/g) ?? [];
  expect(packages).toContain('nvidia-cudnn-cu12');
  for (const name of packages)
    expect(files).toMatch(new RegExp(`/${name.replaceAll('-', '_')}-\\S+:\\n(.+\\n)*licen[cs]e\\S*\\.txt`, 'i'));
});

test('has kernels for the compute capabilities that the manual names', async () => {
  const [, built = ''] =
    /cuda_compute_capabilities'\W+\[(.*?)\]/.exec(await shell(`cat ${TENSORFLOW}/build_info.py`)) ?? [];
  const capabilities = [...built.matchAll(/_(\d+)(\d)/g)].map(([, major, minor]) => `${major}.${minor}`);
  expect(await readFile('docs/operations/gpu.md', 'utf8')).toContain(
    `compute capabilities ${capabilities.join(', ')}.`,
  );
});

test('trains the sample on the CPU with native TensorFlow, and says that no GPU is used', async () => {
  const kubectl = (await command('tools/get.sh', ['kubectl'])).trim();
  const options = ['--rm', '--detach', '--init', ...LIMITS, '--volume', `${kubectl}:/usr/local/bin/kubectl:ro`];
  const id = (await command('docker', ['run', ...options, '--entrypoint', 'sleep', image, '3600'])).trim();
  onTestFinished(async () => void (await command('docker', ['rm', '--force', id])));
  const variables = ['--env', 'KUBECONFIG=/tmp/.cache/murmuration/kubeconfig-murmuration'];
  const inside = (words: readonly string[], input = '') =>
    command('docker', ['exec', '-i', ...variables, id, ...words], input);

  const sample = await readFile('manifests/validator-gpu.yaml', 'utf8');
  const [model, fleet] = parseAllDocuments(sample).map((document) => document.toJS());
  // The embedded cluster runs the program of this container. It has no GPUs to request, and passes on no variables of the image.
  const env = (await inside(['env'])).match(/^(LD_LIBRARY_PATH|TF_\w+|MURMURATION_\w+)=.*/gm)?.map((line) => {
    const [name, value] = line.split('=');
    return { name, value };
  });
  const podTemplate = { spec: { containers: [{ name: 'validator', env }] } };
  const resources = { requests: { cpu: '50m' }, limits: fleet.spec.template.spec.resources.limits };
  fleet.spec = { replicas: 3, template: { spec: { network: 'gpu', backend: 'gpu', resources, podTemplate } } };
  await inside(['murmur', 'up', '--cluster', 'embedded', '--no-manifest']);
  await inside(
    ['kubectl', 'apply', '-f', '-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [model, fleet] }),
  );

  const get = async (name: string) => JSON.parse(await inside(['kubectl', 'get', name, '-o', 'json']));
  await eventually(
    'the model to converge',
    400,
    async () => condition(await get('mdl/digits-gpu'), 'Converged').status === 'True',
    3,
  );
  const validator = await get('vn/flock-gpu-0');
  expect(validator.status.backend).toBe('tensorflow');
  expect(condition(validator, 'BackendReady')).toMatchObject({ status: 'False', reason: 'GpuNotUsed' });
  const log = await inside(['kubectl', 'logs', 'flock-gpu-0', '-c', 'validator']);
  expect(log).toContain('TensorFlow finds no GPU, so it trains on the CPU');
  expect(log).toMatch(/failed call to cuInit.*303/);
});
