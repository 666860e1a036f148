import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { releaseVersion } from '../../src/client/folders.ts';
import { Pod } from '../../src/lib/kube/index.ts';
import { Model } from '../../src/operator/kinds.ts';
import { jsonLines, modelFolder } from '../unit/ml/learning/lora/engines.ts';
import { MockHub } from '../unit/ml/pretrained/mock-hub.ts';
import { hasHistory, unpack } from '../unit/releases/sources.ts';
import { condition, eventually, Home } from './cluster.ts';

const ROWS = String(jsonLines(Array.from({ length: 40 }, (_, row) => ({ text: `the owl has ${row} eggs` }))));
const objectOf = (kind: string, name: string, spec: object): string =>
  JSON.stringify({ apiVersion: 'murmuration.dev/v1alpha1', kind, metadata: { name }, spec });

/** Waits until the validator runs `release` and has certified a later version. Returns how it began. */
async function trainsOn(home: Home, release: string): Promise<unknown> {
  await eventually(`the pod to run ${release}`, 180, async () => {
    const pod = await home.find(Pod, 'tern-0');
    return pod?.spec?.containers[0]?.image?.includes(`:${release}-`) && condition(pod, 'Ready').status === 'True';
  });
  const before = (await home.find(Model, 'beep'))?.status?.updates ?? 0;
  await eventually(`a version of ${release}`, 120, async () => {
    const model = await home.find(Model, 'beep');
    return (model?.status?.version?.age ?? 0) > before + 20 && condition(model, 'Serving').status === 'True';
  });
  return (await home.status('tern-0')).models[0]?.startedFrom;
}

test.runIf(hasHistory())(
  'an adapter with tokenization 3 keeps its weights in a rollback, and gets it again',
  async () => {
    await using hub = await MockHub.start({ 'birds/tiny': modelFolder('llama') });
    const home = await Home.make();
    onTestFinished(() => home.remove());
    const older = new Home(home.folder, join(await unpack('0.4.0', join(home.folder, 'release')), 'cli/main.ts'));
    const manifest = join(home.folder, 'fleet.yaml');
    await writeFile(manifest, objectOf('ValidatorFleet', 'tern', { replicas: 1 }));
    const up = ['up', '--cluster', 'embedded', '--manifest', manifest];
    const modelWith = (data: object): string =>
      objectOf('Model', 'beep', {
        task: 'generation',
        architecture: { pretrained: { hub: 'birds/tiny', endpoint: hub.url, lora: { rank: 2 } } },
        data: { source: { configMap: { name: 'rows', key: 'rows.jsonl' } }, ...data },
        learning: { epochs: 1000 },
        versions: { everyAge: 20 },
        shards: { replicas: 1 },
      });

    await home.done(...up);
    await home.apply(
      JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'rows' }, data: { 'rows.jsonl': ROWS } }),
    );
    await home.apply(modelWith({}));
    await trainsOn(home, releaseVersion());
    expect((await home.find(Model, 'beep'))?.status?.pretrained?.tokenization).toBe(3);

    await older.done(...up);
    expect(await trainsOn(home, '0.4.0')).toBe('checkpoint');

    await home.done(...up);
    expect(await trainsOn(home, releaseVersion())).toBe('checkpoint');
    await home.apply(modelWith({ tokenization: 3 }));
    expect(await trainsOn(home, releaseVersion())).toBe('checkpoint');
  },
);
