// Follows docs/guides/remote-data.md on an embedded cluster.
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { Pod } from '../../src/lib/kube/index.ts';
import { Model } from '../../src/operator/kinds.ts';
import { CAN_RUN_SEAWEEDFS, startSeaweedFs } from '../unit/ml/downloads/seaweedfs.ts';
import { condition, eventually, Home } from './cluster.ts';

const run = promisify(execFile);
const PARTS = 'test/unit/ml/data/exports/parts.parquet';
const guide = readFileSync('docs/guides/remote-data.md', 'utf8');
const [fleet = '', model = ''] = [...guide.matchAll(/```yaml\n([^`]+)/g)].map(([, yaml]) => yaml);

test.runIf(CAN_RUN_SEAWEEDFS)('a fleet learns from a bucket once it has the Secret', async () => {
  const s3 = await startSeaweedFs();
  onTestFinished(() => s3.stop());
  for (const name of readdirSync(PARTS)) await s3.put({ [`exports/churn/${name}`]: readFileSync(join(PARTS, name)) });
  const home = await Home.make();
  onTestFinished(() => home.remove());
  const readyWith = (words: string) =>
    eventually(`Ready of the Model to say ${words}`, 120, async () => {
      const { status, message } = condition(await home.find(Model, 'churn'), 'Ready');
      expect(`${status} ${message}`).toContain(words);
      return true;
    });

  expect(fleet).toContain('endpoint: https://s3.example');
  const manifest = join(home.folder, 'fleet.yaml');
  writeFileSync(manifest, fleet.replace('https://s3.example', s3.endpoint).replace('replicas: 3', 'replicas: 1'));
  await home.done('up', '--cluster', 'embedded', '--manifest', manifest);
  const pod = await eventually('the pod', 60, () => home.find(Pod, 'lake-0'));
  await home.apply(`${model}    split: {testRows: 30}\n  shards: {replicas: 1}`);
  await readyWith('The Secret lake is missing');

  const lines = Object.entries(s3.keys).map((entry) => entry.join('='));
  writeFileSync(join(home.folder, 'lake.env'), lines.join('\n'));
  const env = { ...home.env, KUBECONFIG: join(home.folder, 'cache', 'kubeconfig-murmuration') };
  const { stdout: kubectl } = await run('tools/get.sh', ['kubectl']);
  await run(kubectl.trim(), /kubectl (.*)/.exec(guide)![1]!.split(' '), { cwd: home.folder, env });
  await readyWith('True');
  expect((await home.find(Pod, 'lake-0'))?.metadata.uid).toBe(pod.metadata.uid);

  const objects = ['/apis/murmuration.dev/v1alpha1/models', '/api/v1/events', '/api/v1/pods', '/api/v1/configmaps'];
  const logs = (await home.done('logs', 'lake-0', '--raw', '--since', '1h')).out;
  const shown = logs + JSON.stringify(await Promise.all(objects.map((path) => home.client.raw(path))));
  expect(shown).toContain('3 files such as');
  expect(shown).not.toContain(s3.keys.AWS_SECRET_ACCESS_KEY);
});
