/** One Model with code through every way in which its training stops and goes on. Each test continues from the one before. */
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { API_VERSION, LABELS } from '../../../src/api/index.ts';
import { LOCAL_RUNTIME } from '../../../src/cli/train/code/runtime.ts';
import { Pod } from '../../../src/lib/kube/index.ts';
import { Model, ValidatorFleet, ValidatorNode } from '../../../src/operator/kinds.ts';
import { numpyPython } from '../../code/python.ts';
import { patient } from '../../time-limits.ts';
import { CAN_RUN_SEAWEEDFS, type SeaweedFs, startSeaweedFs } from '../../unit/ml/downloads/seaweedfs.ts';
import { condition, eventually, Home } from '../cluster.ts';

const NAME = 'approach';
const key = (name: string) => ({ namespace: 'default', name });
const object = (kind: string, name: string, spec: object): string =>
  JSON.stringify({ apiVersion: API_VERSION, kind, metadata: { name }, spec });

let home: Home;
let s3: SeaweedFs;
let spec: { readonly code: object; readonly [field: string]: unknown };

const edit = (changes: object) => home.client.patch(Model, key(NAME), { spec: changes });
const scale = (replicas: number) => home.client.patch(ValidatorFleet, key('tern'), { spec: { replicas } });

/** Waits for a status about the present spec, of which this holds. */
const modelWhere = (what: string, holds: (model: Model) => unknown): Promise<Model> =>
  eventually(what, 120, async () => {
    const model = await home.find(Model, NAME);
    if (model && model.status?.observedGeneration === model.metadata.generation && holds(model)) return model;
    throw new Error(JSON.stringify(model?.status));
  });

const hasReason = (type: string, reason: string): Promise<Model> =>
  modelWhere(`${type} to be ${reason}`, (model) => condition(model, type).reason === reason);

const trainingPods = (count: number) =>
  eventually(`${count} training pods`, 60, async () => {
    const { items } = await home.client.list(Pod, { namespace: 'default' });
    return items.filter(({ metadata }) => metadata.labels?.[LABELS.trainingModel] === NAME).length === count;
  });

/** Waits until the run has ended for this reason, and its pods are gone. */
async function ended(reason: string): Promise<NonNullable<Model['status']>> {
  await hasReason('Learning', reason);
  await trainingPods(0);
  await modelWhere('a version to pull', ({ status }) => status?.servedVersion);
  return (await hasReason('Ready', 'Reconciled')).status!;
}

const gives = (cid: string) =>
  modelWhere(`version ${cid} to be served`, (one) => one.status?.servedVersion?.cid === cid);

/** The last of the three weights that `murmur pull` gives. */
async function pulledWeight(): Promise<number> {
  const folder = join(home.folder, 'pulled');
  await rm(folder, { recursive: true, force: true });
  await home.done('pull', NAME, '--out', folder);
  const file = await readFile(join(folder, 'model.safetensors'));
  return file.readFloatLE(file.length - 4);
}

const LOOPS = [{ commonRounds: { asynchronous: true } }, {}];

describe.runIf(CAN_RUN_SEAWEEDFS).each(LOOPS)('code with learning: %j', { timeout: patient(400_000) }, (learning) => {
  beforeAll(async () => {
    const python = await numpyPython();
    [s3, home] = await Promise.all([startSeaweedFs(), Home.make()]);
    const grants = [{ url: 's3://lake/models', write: true, endpoint: s3.endpoint, secretRef: { name: 'lake' } }];
    const manifest = join(home.folder, 'fleet.yaml');
    const template = { spec: { grants, runtimes: [LOCAL_RUNTIME] } };
    await writeFile(manifest, object('ValidatorFleet', 'tern', { replicas: 4, template }));
    await home.done('up', '--cluster', 'embedded', '--manifest', manifest);
    await home.apply(
      JSON.stringify({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'lake' }, stringData: s3.keys }),
    );
    const script = join(import.meta.dirname, 'approach.py');
    const command = ['murmur', 'code', 'relay', '--', python, '-m', 'murmuration', 'run', script];
    spec = {
      // The time limit also shortens the wait for a validator without a pod.
      code: { runtime: LOCAL_RUNTIME.name, command, timeoutSeconds: 30 },
      learning,
      shards: { count: 1, replicas: 2 },
      serving: { gate: {} },
      backup: { url: 's3://lake/models/approach' },
    };
  }, patient(400_000));

  afterAll(async () => {
    await home.remove();
    await s3.stop();
  });

  let good: string;

  test('finishes on five validators, of which one never gets its pod', async () => {
    const runtimes = [{ ...LOCAL_RUNTIME, podTemplate: { spec: { nodeSelector: { pool: 'none' } } } }];
    await home.apply(object('ValidatorNode', 'stuck', { runtimes }));
    await eventually('the fifth validator', 120, async () => {
      return condition(await home.find(ValidatorNode, 'stuck'), 'PodReady').status === 'True';
    });
    await home.apply(object('Model', NAME, spec));
    const { code, servedVersion } = await ended('RoundsCompleted');
    expect(code).toMatchObject({ round: 6, rounds: 6, leftOut: ['stuck'] });
    good = servedVersion!.cid;
    expect(await pulledWeight()).toBeCloseTo(1, 1);
    await hasReason('BackedUp', 'Reconciled');
    await home.client.delete(ValidatorNode, key('stuck'));
    await eventually('its removal', 120, async () => (await home.find(ValidatorNode, 'stuck')) === undefined);
  });

  test('holds worse code back, and is promoted and rolled back without pods', async () => {
    await edit({ code: { rounds: 3, config: { goal: '0.1', 'wrong-labels': 'yes' } } });
    const { code } = await ended('RoundsCompleted');
    expect(code).toMatchObject({ round: 3, firstAge: 10 });
    const { heldBack } = (await hasReason('Promoted', 'HeldBack')).status!;
    expect(await pulledWeight()).toBeCloseTo(1, 1);
    await home.done('promote', NAME);
    await gives(heldBack!.cid);
    expect(await pulledWeight()).toBeCloseTo(0.1, 1);
    await home.done('rollback', NAME);
    await gives(good);
    expect(await pulledWeight()).toBeCloseTo(1, 1);
    await trainingPods(0);
  });

  test('resumes from a stored version, and stops early since nothing is learned', async () => {
    await edit({
      code: { rounds: 1000, config: { 'step-size': '0', 'wrong-labels': null } },
      learning: { resumeFrom: good, earlyStopping: { patience: 5 } },
      serving: { version: null, gate: { enabled: false } },
    });
    const { bestVersion, version } = await ended('EarlyStopped');
    // In common rounds, the weights with which the run began stay the best, and one version holds them.
    expect(bestVersion!.updates).toBeLessThan(version!.age);
    await gives(bestVersion!.cid);
    expect(await pulledWeight()).toBeCloseTo(1, 1);
  });

  test('keeps its best version, and gets no pods, when most validators are new', async () => {
    const { bestVersion } = (await home.find(Model, NAME))!.status!;
    for (const total of [2, 5]) {
      await scale(total);
      await modelWhere(`${total} validators`, (model) =>
        condition(model, 'Ready').message.startsWith(`${total} of ${total} validators`),
      );
    }
    await eventually('a new validator to name the best version', 60, async () => {
      const [model] = (await home.status('tern-4')).models as readonly { readonly best?: { readonly cid: string } }[];
      return model?.best?.cid === bestVersion!.cid;
    });
    expect((await ended('EarlyStopped')).bestVersion?.cid).toBe(bestVersion!.cid);
    expect(await pulledWeight()).toBeCloseTo(1, 1);
    await scale(3);
  });

  test('notices a pod that is lost in a round, and trains on while the fleet is scaled', async () => {
    const marker = join(home.folder, 'preempted');
    await writeFile(marker, '');
    await edit({
      code: { config: { goal: '0.5', 'step-size': '0.7', 'lost-while': marker } },
      learning: { resumeFrom: null, earlyStopping: null },
    });
    await modelWhere('rounds without the lost pod', ({ status }) => (status?.code?.round ?? 0) >= 2);
    await rm(marker);
    for (const total of [4, 3]) {
      await scale(total);
      await modelWhere(`${total} to train`, (model) =>
        condition(model, 'Learning').message.startsWith(`${total} of ${total} validators are training`),
      );
      await trainingPods(total);
    }
  });

  test('stops at its target', async () => {
    await edit({
      code: { config: { goal: '0.8' } },
      learning: { target: { metric: 'loss', value: '0.06' }, stopAtTarget: true },
    });
    await gives((await ended('TargetReached')).bestVersion!.cid);
    expect(await pulledWeight()).toBeCloseTo(0.8, 1);
  });

  test('leaves no pod if it is deleted while it trains, and is restored as its condition advises', async () => {
    const saved = await modelWhere('the backup of the best version', (model) =>
      condition(model, 'BackedUp').message.startsWith(`Version ${model.status?.bestVersion?.age} is saved`),
    );
    const [, url, sha256] = /from: \{url: "(.*?)", sha256: "(.*?)"\}/.exec(condition(saved, 'BackedUp').message)!;
    await edit({ learning: { stopAtTarget: null }, backup: null });
    await hasReason('Learning', 'Reconciled');
    await home.client.delete(Model, key(NAME));
    await trainingPods(0);
    await eventually('its removal', 60, async () => (await home.find(Model, NAME)) === undefined);

    const code = { ...spec.code, rounds: 1, config: { 'step-size': '0' } };
    await home.apply(object('Model', NAME, { ...spec, code, architecture: { from: { url, sha256 } } }));
    await ended('RoundsCompleted');
    expect(await pulledWeight()).toBeCloseTo(0.8, 1);
  });
});
