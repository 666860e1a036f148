/** The image murmuration-gpu on kind. One machine claims to have a GPU, but containers get no device. */
import { beforeAll, expect, inject, test } from 'vitest';
import { gpuImage } from '../image/gpu-image.ts';
import { Cluster, command, condition, eventually } from './cluster.ts';

const cluster = new Cluster(inject('kubeconfig'));
let image: string;

beforeAll(async () => {
  const name = process.env.MURMURATION_E2E_CLUSTER!;
  const machine = `${name}-worker`;
  // The Job needs the processor that this fleet has requested.
  await cluster.kubectl('delete', 'vf/flock', '--ignore-not-found', '--cascade=foreground');
  image = await gpuImage();
  const kind = (await command('tools/get.sh', ['kind'])).trim();
  await command(kind, ['load', 'docker-image', '--name', name, '--nodes', machine, image]);
  const status = JSON.stringify({ status: { capacity: { 'nvidia.com/gpu': '1' } } });
  await cluster.kubectl('patch', 'node', machine, '--subresource=status', '--type=merge', '-p', status);
}, 3_600_000);

test('the Job of doctor --gpu finds that neither backend has a GPU, and is deleted', async () => {
  const doctor = ['doctor', '--gpu', '--image', image, '-o', 'json', '--kubeconfig', cluster.kubeconfig];
  const ended = await command(process.execPath, ['dist/cli/main.js', ...doctor]).catch((error) => error);
  expect(ended.code).toBe(1);
  const findings: { check: string; level: string; message: string }[] = JSON.parse(ended.stdout).findings;
  const lines = findings.filter(({ check }) => check === 'gpu').map(({ level, message }) => `${level}: ${message}`);
  expect(lines).toEqual([
    expect.stringMatching(/^error: webgpu cannot be used/),
    'error: tensorflow-gpu cannot be used: TensorFlow finds no GPU.',
  ]);
  await eventually('the Job to be deleted', 60, async () => (await cluster.list('job')).length === 0);
});

test('a validator says GpuNotUsed, and is not advised to use the image that it has', async () => {
  const spec = { image, resources: { limits: { memory: '4Gi' }, gpu: { count: 1 } } };
  await cluster.apply(
    JSON.stringify({ apiVersion: 'murmuration.dev/v1alpha1', kind: 'ValidatorNode', metadata: { name: 'solo' }, spec }),
  );
  const { message } = await eventually('the reason GpuNotUsed', 300, async () => {
    const found = condition(await cluster.get('vn', 'solo'), 'BackendReady');
    return found.reason === 'GpuNotUsed' && found;
  });
  expect(message).toContain('TensorFlow has found no GPU');
  expect(message).not.toContain('murmuration-gpu');
});
