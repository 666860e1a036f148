import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { Model } from '../../src/operator/kinds.ts';
import { jsonLines, modelFolder, TEXTS } from '../unit/ml/learning/lora/engines.ts';
import { MockHub } from '../unit/ml/pretrained/mock-hub.ts';
import { condition, eventually, Home } from './cluster.ts';

const object = (kind: string, name: string, spec: object): string =>
  JSON.stringify({ apiVersion: 'murmuration.dev/v1alpha1', kind, metadata: { name }, spec });
const configMap = (name: string, rows: readonly object[]): string =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name },
    data: { 'data.csv': `${jsonLines(rows)}` },
  });

test('the private adapter of the guide is trained until its budget is spent, and is served', async () => {
  const { spec } = parse(/## LoRA\s+```yaml([^`]+)/.exec(await readFile('docs/guides/privacy.md', 'utf8'))![1]!);
  await using hub = await MockHub.start({ [spec.architecture.pretrained.hub]: modelFolder('llama') });
  spec.architecture.pretrained.endpoint = hub.url;
  spec.data.source = { configMap: { name: 'public', key: 'data.csv' } };
  spec.learning.privacy.steps = 16;
  const home = await Home.make();
  onTestFinished(() => home.remove());
  const manifest = join(home.folder, 'fleet.yaml');
  const objects = [
    configMap('public', TEXTS),
    configMap(
      'private',
      TEXTS.map(({ text }) => ({ text: `${text} `.repeat(12) })),
    ),
    object('ValidatorFleet', 'owls', { replicas: 2, template: { spec: { data: { configMap: 'private' } } } }),
  ];
  await writeFile(manifest, objects.join('\n---\n'));
  await home.done('up', '--cluster', 'embedded', '--manifest', manifest);
  await home.apply(object('Model', 'notes', { ...spec, shards: { replicas: 2 }, versions: { minimumVoters: 2 } }));
  const status = await eventually('the last adapter to be served', 150, async () => {
    const model = await home.find(Model, 'notes');
    expect(condition(model, 'Learning')).toMatchObject({ reason: 'PrivacyBudgetSpent' });
    expect(condition(model, 'Ready')).toMatchObject({ status: 'True' });
    expect(model?.status?.servedVersion?.updates).toBeGreaterThan(0);
    return model?.status;
  });
  expect(Number(status.privacy?.spentEpsilon)).toBeCloseTo(8, 1);
  expect(status.pretrained?.estimate?.stages).toBe(1);
  expect(JSON.stringify(status)).not.toContain('split into pieces');
});
