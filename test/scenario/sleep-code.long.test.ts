import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { LOCAL_RUNTIME } from '../../src/cli/train/code/runtime.ts';
import { Pod } from '../../src/lib/kube/index.ts';
import { Model } from '../../src/operator/kinds.ts';
import { numpyPython } from '../code/python.ts';
import { condition, eventually, Home } from './cluster.ts';
import { lossSteps, object } from './losses.ts';

test('suspended code gives up its pods, finishes its rounds afterwards, and is pulled from a sleeping fleet', async () => {
  const [python, home] = await Promise.all([numpyPython(), Home.make()]);
  onTestFinished(() => home.remove());
  const { modelWhere, hasReason } = lossSteps(() => home);
  const suspend = (suspend: boolean) =>
    home.client.patch(Model, { namespace: 'default', name: 'approach' }, { spec: { suspend } });
  const untilNoPods = () =>
    eventually(
      'all pods to be gone',
      120,
      async () => (await home.client.list(Pod, { namespace: 'default' })).items.length === 0,
    );
  const manifest = join(home.folder, 'fleet.yaml');
  const template = { spec: { runtimes: [LOCAL_RUNTIME] } };
  await writeFile(manifest, object('ValidatorFleet', 'tern', { replicas: 2, sleep: { afterSeconds: 20 }, template }));
  await home.done('up', '--cluster', 'embedded', '--manifest', manifest);
  const script = join(import.meta.dirname, 'code', 'approach.py');
  const command = ['murmur', 'code', 'relay', '--', python, '-m', 'murmuration', 'run', script];
  await home.apply(object('Model', 'approach', { code: { runtime: LOCAL_RUNTIME.name, command, rounds: 100 } }));
  await modelWhere('approach', 'to have a version', ({ status }) => status?.version);

  await suspend(true);
  const { status } = await hasReason('approach', 'Learning', 'Suspended');
  expect(status?.code?.finished).toBeUndefined();
  await untilNoPods();

  await suspend(false);
  const resumed = await eventually(
    'the code to join again',
    120,
    async () => (await home.status('tern-0')).models[0]?.startedAtAge,
  );
  expect(resumed).toBeGreaterThanOrEqual(status!.version!.age);
  expect((await hasReason('approach', 'Learning', 'RoundsCompleted')).status?.code?.round).toBe(100);
  await untilNoPods();
  expect(condition(await home.find(Model, 'approach'), 'Ready')).toMatchObject({ status: 'True', reason: 'Asleep' });
  expect((await home.done('pull', 'approach', '--out', join(home.folder, 'pulled'))).err).toContain('Waking');
});
