/** The training pods of a Model, with a scripted validator. Each test goes on from the one before. */
import { createHash } from 'node:crypto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { LABELS } from '../../../src/api/index.ts';
import { Pod, Secret, Service } from '../../../src/lib/kube/index.ts';
import type { ModelReport } from '../../../src/network/overlay/index.ts';
import { Model } from '../../../src/operator/kinds.ts';
import { fleet, has, model, type Stage, setStage, untilSettled } from './stage.ts';

const withRounds = (rounds: number): object => model('own', { data: undefined, code: { runtime: 'torch', rounds } });
const withImage = (image: string): object => fleet('flock', 1, { runtimes: [{ name: 'torch', image }] });

let stage: Stage;
let said: Partial<ModelReport> = {};
beforeAll(async () => {
  stage = await setStage();
  await stage.apply(withRounds(5));
  await stage.apply(withImage('trainer:1'));
  await untilSettled(stage, 'flock', 1);
  stage.kubelet.onRunning = () =>
    overlay().report('flock-0', {
      manifests: 2,
      splits: 2,
      models: [{ uid: chartered().uid, generation: 1, age: 1, loss: 1, accuracy: null, divergence: 0, ...said }],
    });
});
afterAll(() => stage.end());

const overlay = () => stage.overlays.of(`${stage.namespace}/default`)!;
const chartered = () => overlay().charter!.models[0]!;

const untilImages = (...images: string[]) =>
  stage.until(`the training pods have the images [${images}]`, async () => {
    const selector = { labels: { [LABELS.trainingModel]: 'own' } };
    const { items } = await stage.client.list(Pod, { namespace: stage.namespace, selector });
    return items.map(({ spec }) => spec?.containers[0]?.image).join() === images.join();
  });

const untilLearning = (status: string, reason: string) =>
  stage.until(`Learning is ${reason}`, async () => has((await stage.get(Model, 'own'))!, 'Learning', status, reason));

it('starts a pod whose token is in the charter, and makes no Service for the Model', async () => {
  await untilImages('trainer:1');
  await untilLearning('True', 'Reconciled');
  const token = Buffer.from((await stage.get(Secret, 'own-code-token'))!.data!.token!, 'base64');
  expect(chartered().code).toEqual({ tokenDigest: createHash('sha256').update(token).digest('hex') });
  expect(await stage.get(Service, 'own-serving')).toBeUndefined();
});

it('replaces only the training pod when the runtime changes', async () => {
  const before = await stage.get(Pod, 'flock-0');
  await stage.apply(withImage('trainer:2'));
  await untilImages('trainer:2');
  expect((await stage.get(Pod, 'flock-0'))?.metadata.uid).toBe(before?.metadata.uid);
});

it('stops and replaces a pod that a sidecar keeps running after its code was killed', async () => {
  const selector = { labels: { [LABELS.trainingModel]: 'own' } };
  const { metadata } = await stage.until('the training pod runs', async () => {
    const { items } = await stage.client.list(Pod, { namespace: stage.namespace, selector });
    return items.find(({ status }) => status?.phase === 'Running');
  });
  const terminated = { exitCode: 137, reason: 'OOMKilled', finishedAt: new Date().toISOString() };
  const code = { name: 'code', image: 'trainer:2', imageID: '', ready: false, restartCount: 0, state: { terminated } };
  await stage.client.patchStatus(Pod, stage.key(metadata.name), { containerStatuses: [code] });
  await stage.until(
    'it has a deadline',
    async () => (await stage.get(Pod, metadata.name))?.spec?.activeDeadlineSeconds,
  );
  await stage.until('it is gone', async () => (await stage.get(Pod, metadata.name)) === undefined);
  await untilImages('trainer:2');
});

it('deletes the pod after the last round, and tells the validators', async () => {
  const certified = { cid: `bafyrei${'a'.repeat(52)}`, age: 5, chunks: 1, bytes: 60, at: Date.now(), voters: 1 };
  said = { age: 5, rounds: 5, hasEnded: true, certified };
  await untilLearning('False', 'RoundsCompleted');
  await untilImages();
  expect((await stage.get(Model, 'own'))?.status?.ready).toBe('yes');
  await stage.until('the charter says so', async () => chartered().code?.isFinished);
});

it('starts a pod again for more rounds', async () => {
  await stage.apply(withRounds(8));
  await untilImages('trainer:2');
  await stage.until('the charter says so', async () => chartered().code?.isFinished === undefined);
});
