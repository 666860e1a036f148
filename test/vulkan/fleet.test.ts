import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parse, stringify } from 'yaml';
import { Model, ValidatorNode } from '../../src/operator/kinds.ts';
import { condition, eventually, Home } from '../scenario/cluster.ts';
import { vulkanEnv } from '../unit/ml/graph/vulkan.ts';
import { MockHub } from '../unit/ml/pretrained/mock-hub.ts';
import { tinyFolder } from '../unit/ml/pretrained/recorded-encoders.ts';
import { faultyDriver } from './faulty-driver.ts';

const apiVersion = 'murmuration.dev/v1alpha1';

it('trains and serves an adapter on the device, and goes on without a restart when it is lost', async () => {
  const home = await Home.make();
  onTestFinished(() => home.remove());
  await using hub = await MockHub.start({ 'test/llama': tinyFolder('llama') });
  // A pod has a /tmp of its own.
  const folder = await mkdtemp('/var/tmp/vulkan-');
  onTestFinished(() => rm(folder, { recursive: true }));
  const driver = faultyDriver(folder);
  const env = Object.entries({ ...(await vulkanEnv()), VK_DRIVER_FILES: driver.manifest }).map(([name, value]) => ({
    name,
    value,
  }));
  const spec = {
    backend: 'gpu',
    resources: { limits: { memory: '2Gi' } },
    podTemplate: { spec: { containers: [{ name: 'validator', env }] } },
  };
  const fleet = {
    apiVersion,
    kind: 'ValidatorFleet',
    metadata: { name: 'flock' },
    spec: { replicas: 1, template: { spec } },
  };
  const rows = Array.from({ length: 40 }, (_, at) => JSON.stringify({ text: `The ${at}` }));
  const data = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'rows' },
    data: { 'rows.jsonl': rows.join('\n') },
  };
  const model = parse(`
    apiVersion: ${apiVersion}
    kind: Model
    metadata: {name: tiny}
    spec:
      task: generation
      architecture: {pretrained: {hub: test/llama, endpoint: "${hub.url}", lora: {rank: 4}}}
      data: {source: {configMap: {name: rows, key: rows.jsonl}}, format: jsonl}
      learning: {batchSize: 2}
      versions: {everyAge: 10}
      shards: {replicas: 1}`);
  const manifest = join(home.folder, 'fleet.yaml');
  await writeFile(manifest, [data, fleet, model].map((one) => stringify(one)).join('---\n'));
  await home.done('up', '--cluster', 'embedded', '--manifest', manifest);

  const versionAfter = (age: number) =>
    eventually('a new version', 180, async () => {
      const version = (await home.find(Model, 'tiny'))?.status?.version;
      return version !== undefined && version.age > age && version.age;
    });
  const backend = async () => condition(await home.find(ValidatorNode, 'flock-0'), 'BackendReady');
  const chat = () => eventually('an answer', 60, () => home.done('chat', 'tiny', 'The', '--max-tokens', '3'));
  const age = await versionAfter(0);
  await chat();
  expect(await backend()).toMatchObject({ status: 'False', message: expect.stringContaining('webgpu-software') });

  driver.fail('lost');
  await eventually('the reason', 60, async () => (await backend()).reason === 'GpuLost');
  await versionAfter(await versionAfter(age));
  await chat();
  expect(await home.restarts('default')).toBe(0);
});
