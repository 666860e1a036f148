import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Pod } from '../../../src/lib/kube/index.ts';
import { ValidatorFleet } from '../../../src/operator/kinds.ts';
import { eventually, Home } from '../cluster.ts';
import { lossSteps, object } from '../losses.ts';

const SPEC = {
  data: { source: { builtin: 'digits' }, classes: 10, scale: '16' },
  learning: { commonRounds: {}, pace: 'adaptive', earlyStopping: { patience: 200, minDelta: '0.1' } },
  versions: { everyAge: 100 },
  shards: { replicas: 2 },
  serving: { scaleToZero: {} },
};

test('a final result outlasts sleep, and is trained again when all volumes are lost', async () => {
  const home = await Home.make();
  onTestFinished(() => home.remove());
  const { modelWhere, hasReason, atRest, loseVolumes } = lossSteps(() => home);
  const namespace = 'default';
  const setSleep = (sleep: object | null) =>
    home.client.patch(ValidatorFleet, { namespace, name: 'tern' }, { spec: { sleep } });
  const manifest = join(home.folder, 'fleet.yaml');
  await writeFile(manifest, object('ValidatorFleet', 'tern', { replicas: 2 }));
  await home.done('up', '--cluster', 'embedded', '--manifest', manifest);
  await home.apply(object('Model', 'digits', SPEC));
  const { version, bestVersion, commonRounds } = (await atRest('digits')).status!;
  const result = {
    version: { cid: version!.cid },
    servedVersion: { cid: bestVersion!.cid },
    commonRounds: { round: commonRounds!.round, final: true },
  };

  await setSleep({ afterSeconds: 20 });
  await eventually(
    'all pods to be gone',
    120,
    async () => (await home.client.list(Pod, { namespace })).items.length === 0,
  );
  expect((await hasReason('digits', 'Ready', 'Asleep')).status).toMatchObject(result);
  expect((await home.done('pull', 'digits', '--out', join(home.folder, 'pulled'))).err).toContain('Waking');
  await setSleep(null);
  await hasReason('digits', 'Ready', 'Reconciled');
  expect((await atRest('digits')).status).toMatchObject(result);

  await loseVolumes(['tern-0', 'tern-1']);
  await modelWhere('digits', 'to have a later version', ({ status }) => (status?.version?.age ?? 0) > version!.age);
  const { status } = await atRest('digits');
  expect(status?.commonRounds?.final).toBe(true);
  expect(status?.servedVersion?.age).toBeGreaterThan(version!.age);
});
