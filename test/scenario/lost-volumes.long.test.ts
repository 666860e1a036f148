/** A fleet loses one volume, and then all of them. Each command that a condition advises is run, and must end in a served version. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Secret } from '../../src/lib/kube/index.ts';
import { type Model, ModelShard, ValidatorNode } from '../../src/operator/kinds.ts';
import { MADE_FOR } from '../../src/operator/labels.ts';
import { patient } from '../time-limits.ts';
import { jsonLines, modelFolder, TEXTS } from '../unit/ml/learning/lora/engines.ts';
import { MockHub } from '../unit/ml/pretrained/mock-hub.ts';
import { condition, Home } from './cluster.ts';
import { adviceOf, loansCsv, lossSteps, object } from './losses.ts';

const namespace = 'default';
const VALIDATORS = ['tern-0', 'tern-1'];

/** Each validator holds half of its chunks, and nobody holds a second copy. */
const digits = (learning: object): object => ({
  data: { source: { builtin: 'digits' }, classes: 10, scale: '16' },
  learning: { pace: 'adaptive', ...learning },
  versions: { everyAge: 100 },
  shards: { count: 2, replicas: 1, chunkBytes: 4096 },
});

let home: Home;
let hub: MockHub;
const { shell, modelWhere, hasReason, atRest, loseVolumes } = lossSteps(
  () => home,
  () => ({ HF_ENDPOINT: hub.url }),
);

/** Keys that were not made for their ValidatorNodes count as old, and listen before they vote again. */
async function ageKeys(): Promise<void> {
  const { items } = await home.client.list(Secret, { namespace });
  for (const { metadata } of items.filter((secret) => secret.metadata.annotations?.[MADE_FOR] !== undefined)) {
    const patch = { metadata: { annotations: { [MADE_FOR]: 'another' } } };
    await home.client.patch(Secret, { namespace, name: metadata.name }, patch, { fieldManager: 'test' });
  }
}

describe('a fleet that loses volumes', { timeout: patient(600_000) }, () => {
  const NAMES = ['plateau', 'target', 'loans', 'notes'];
  const numbers = new Map<string, number>();

  /** Waits until a Model is at rest again, and checks that its heights have gone on. */
  async function hasRecovered(name: string): Promise<Model> {
    await modelWhere(name, 'to have a later version', ({ status }) => (status?.version?.age ?? 0) > numbers.get(name)!);
    const model = await atRest(name);
    expect(model.status?.lostVersion).toBeUndefined();
    return model;
  }

  async function noteNumbers(): Promise<void> {
    for (const name of NAMES) numbers.set(name, (await atRest(name)).status!.version!.age);
  }

  beforeAll(async () => {
    hub = await MockHub.start({ 'birds/tiny': modelFolder('llama') });
    home = await Home.make();
    const manifest = join(home.folder, 'fleet.yaml');
    await writeFile(manifest, object('ValidatorFleet', 'tern', { replicas: VALIDATORS.length }));
    await writeFile(join(home.folder, 'loans.csv'), loansCsv());
    await writeFile(join(home.folder, 'notes.jsonl'), jsonLines(TEXTS));
    await writeFile(join(home.folder, 'ask.csv'), 'income,debt\n0.9,0.1\n');
    await home.done('up', '--cluster', 'embedded', '--manifest', manifest);
    await ageKeys();
    await home.apply(object('Model', 'plateau', digits({ earlyStopping: { patience: 200, minDelta: '0.05' } })));
    await home.apply(object('Model', 'target', digits({ target: { value: '0.85' }, stopAtTarget: true })));
    await shell('murmur train loans.csv --label outcome');
    await shell('murmur train notes.jsonl --task generation --base birds/tiny --epochs 2 --network default');
    await noteNumbers();
  }, patient(600_000));

  afterAll(async () => {
    await home.remove();
    await hub[Symbol.asyncDispose]();
  });

  test('certifies new versions where the only copy of a chunk was on the lost volume', async () => {
    const shard = await home.find(ModelShard, 'plateau-0');
    await loseVolumes(shard!.status!.holders!.map(({ node }) => node));
    const incomplete = await hasReason('plateau', 'Replicated', 'VersionLost');
    expect(incomplete.status?.lostVersion).toBeUndefined();
    await shell(adviceOf(incomplete, 'Replicated'));
    await hasRecovered('plateau');
    await shell('murmur pull plateau');
  });

  test('copies the other versions to the new volume', async () => {
    for (const name of ['loans', 'notes']) expect((await atRest(name)).status?.version?.age).toBe(numbers.get(name));
  });

  test('says at once that all versions are lost, while the uploads are missing too', async () => {
    await noteNumbers();
    const { cid } = (await atRest('target')).status!.servedVersion!;
    await shell(`kubectl patch mdl target --type merge -p '{"spec":{"serving":{"version":"${cid}"}}}'`);
    await loseVolumes(VALIDATORS);
    const { status } = await hasReason('loans', 'Serving', 'VersionLost');
    expect(status?.lostVersion?.age).toBe(numbers.get('loans'));
    expect([status?.version, status?.servedVersion, status?.bestVersion, status?.versions]).toEqual(
      new Array(4).fill(undefined),
    );
    expect(condition({ status }, 'Ready').status).toBe('False');
    for (const command of ['predict loans --file ask.csv', 'pull loans'])
      await expect(shell(`murmur ${command}`)).rejects.toThrow('The version of model loans is lost');
  });

  test('certifies again where the data are still there, without training up to the lost version', async () => {
    const { status } = await hasRecovered('plateau');
    expect(status?.servedVersion?.age).toBeGreaterThanOrEqual(numbers.get('plateau')! + 400);
    // One that learns of the loss later may take the age with the weights of the other.
    const models = (await Promise.all(VALIDATORS.map((name) => home.status(name)))).flatMap(({ models }) => models);
    const starts = models.filter(({ name }) => name === 'plateau').map(({ startedAtAge = 0 }) => startedAtAge);
    expect(Math.max(...starts)).toBeGreaterThan(numbers.get('plateau')!);
  });

  test('serves again once the pin of a lost version is removed', async () => {
    const pinned = await modelWhere('target', 'to advise removing the pin', (model) =>
      condition(model, 'Serving').message.includes('kubectl patch'),
    );
    await shell(adviceOf(pinned, 'Serving'));
    await hasRecovered('target');
  });

  test.each(['loans', 'notes'])('serves %s again once its file is sent', async (name) => {
    const output = await shell(adviceOf(await hasReason(name, 'Replicated', 'VersionLost'), 'Replicated'));
    expect(output).toContain('is trained again, since its version is lost');
    await hasRecovered(name);
  });

  test('has cast no second vote for any height', async () => {
    expect(await shell('murmur predict loans --file ask.csv')).toContain('repaid');
    for (const name of VALIDATORS)
      expect(condition(await home.find(ValidatorNode, name), 'Trusted').status).not.toBe('False');
  });

  test('starts at the first heights with a new fleet and its new keys', async () => {
    await shell('kubectl delete mdl target notes loans && kubectl delete vf tern --cascade=foreground');
    await shell('kubectl delete pvc,secret -l murmuration.dev/fleet=tern');
    const { status } = await hasReason('plateau', 'Replicated', 'VersionLost');
    await home.apply(object('ValidatorFleet', 'owls', { replicas: 2 }));
    const first = await modelWhere('plateau', 'to have a version', (model) => model.status?.version);
    expect(first.status?.version?.age).toBeLessThan(status!.lostVersion!.age);
    await atRest('plateau');
  });
});
